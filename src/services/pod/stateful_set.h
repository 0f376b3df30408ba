// What a pod asks the API of Kubernetes, as its service account: the size of its StatefulSet, and whether the cell has
// been founded. That is recorded in the ConfigMap NAME-founded, which outlives the pods' volumes. The calls block.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/result.h"
#include "env/network.h"

namespace conclave::cli {

struct StatefulSetSize {
  int64_t wanted = 0;
  int64_t present = 0;  // pods, including those that are ending
};

class StatefulSet {
 public:
  // `account`: the directory with the files token, ca.crt and namespace, which are read for each call.
  StatefulSet(std::string name, env::Address api, std::string account);

  const env::Address& api() const { return api_; }
  Result<StatefulSetSize> size() const;
  Result<bool> founded() const;
  Result<> record_founded() const;

 private:
  // The body of a good answer. With a patch the method is PATCH.
  Result<std::string> call(std::string_view group, std::string_view resource, std::string_view patch = {}) const;
  std::string record() const { return "configmaps/" + name_ + "-founded"; }

  std::string name_;
  env::Address api_;
  std::string account_;
};

// From the JSON of a Scale and of a ConfigMap.
Result<StatefulSetSize> size_in(std::string_view scale);
Result<bool> founded_in(std::string_view config_map);

}  // namespace conclave::cli
