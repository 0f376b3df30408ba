// Which build this is. Pure.
#pragma once

#include <string>

namespace conclave {

// "0.2.0-93e2176925df": the version, and the commit that was compiled. "-dirty" behind it: with changes that are in
// none. "0.2.0" alone: the commit is not known.
std::string build_name();

// What clients and monitoring get as the version of a ZooKeeper server, in the form that programs cut into its parts:
// "3.8.0-conclave-0.2.0-93e2176925df, built on 2026-12-21 03:44 UTC". The date is that of the commit.
std::string zookeeper_version();

}  // namespace conclave
