#include "admin/subtree/transaction_state.h"

#include "commit/record.h"
#include "state/tree/path.h"

namespace conclave::cli {
namespace {

constexpr std::string_view kHistory = "/outcomes";  // client/blocking/txn/history.h

bool is_in_history(std::string_view path) {
  return commit::may_be_record(path) && path.ends_with("000000000000000000000") &&
         state::parent_path(path).ends_with(kHistory);
}

}  // namespace

void TransactionState::notice(std::string_view path) {
  if (is_in_history(path)) directories_.emplace(state::parent_path(state::parent_path(path)));
}

bool TransactionState::contains(std::string_view path) const {
  if (state::within(path, commit::kHeldDirectory) || is_in_history(path)) return true;
  if (path == state::kRootPath || !directories_.contains(state::parent_path(path))) return false;
  return commit::may_be_record(path) || path.ends_with(kHistory) ||
         path.substr(path.rfind('/') + 1) == commit::kCellFile;
}

}  // namespace conclave::cli
