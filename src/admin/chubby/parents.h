// Directories that are missing above a node.
#pragma once

#include <expected>
#include <functional>
#include <string>

#include "client/chubby/lock_service.h"

namespace conclave::cli {

struct NameError {
  std::string name;
  chubby::CallError error;
};

// Makes the directories that lead to `name`, the highest first; those that are there are no error.
void make_parents(chubby::LockService& service, const std::string& name,
                  std::move_only_function<void(std::expected<void, NameError>)> done);

}  // namespace conclave::cli
