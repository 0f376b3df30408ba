// The zoo.cfg that Bitnami's image of ZooKeeper makes of its environment, for a pod in which Conclave takes that
// server's place. Pure.
#pragma once

#include <map>
#include <string>

#include "base/result.h"

namespace conclave::cli {

inline constexpr char kBitnamiData[] = "/bitnami/zookeeper/data";
inline constexpr char kBitnamiConfig[] = "/opt/bitnami/zookeeper/conf/zoo.cfg";  // there if the chart mounts one

using Environment = std::map<std::string, std::string>;

// Error: the ensemble uses what Conclave's server of an ensemble does not offer, or what is in files of that image.
Result<> check_bitnami(const Environment& environment);
// `data`: the dataDir. Errors name the variable.
Result<std::string> bitnami_zoo_cfg(const Environment& environment, const std::string& data);
// The lines that JVMFLAGS add to any zoo.cfg.
std::string bitnami_java_properties(const Environment& environment);

}  // namespace conclave::cli
