// Files with secrets, and files that others replace while a program runs.
#pragma once

#include <string>
#include <vector>

#include "base/result.h"

namespace conclave::os {

// Refuses a file with secrets that others may read or change, and says how to mend it. A group may read what belongs to
// somebody else, as root's files do that a service reads. The mode does not matter below a directory that only this
// user and root can enter: Kubernetes mounts secrets with 0644. The error names the file.
Result<> check_secret(const std::string& path);

// Changes when one of these files is changed, created or deleted. Ignores empty paths.
std::string stamp_of(const std::vector<std::string>& paths);

}  // namespace conclave::os
