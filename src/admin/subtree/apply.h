// Carries out at a cell what a plan says.
#pragma once

#include <string>

#include "admin/subtree/plan.h"
#include "admin/subtree/session.h"

namespace conclave::cli {

struct Applied {
  enum class End {
    done,
    again,        // the connection was lost, or somebody else has changed the tree: a new plan may do better
    refused,      // by the cell
    interrupted,  // by a signal, between two steps
  };
  End end = End::done;
  std::string why;
  size_t steps = 0;  // done: lists of rights, and steps of transactions
};

// Rights first, so that nothing new can be read by whom it is not for. Says on standard error how far it is when it
// takes long.
Applied apply(SubtreeSession& session, const std::vector<AclChange>& acls,
              const std::vector<ImportSteps>& transactions);

}  // namespace conclave::cli
