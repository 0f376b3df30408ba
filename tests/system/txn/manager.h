// Who sees to it that two databases end a transfer alike.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "bank.h"
#include "base/result.h"
#include "client/blocking/client.h"
#include "client/blocking/txn/transaction.h"
#include "steps.h"

namespace conclave::transfers {

class GlobalTransaction {
 public:
  virtual ~GlobalTransaction() = default;
  virtual const std::string& name() const = 0;
  // What the bank runs from now on is a part of it. This change comes next.
  virtual Result<> enlist(Bank& bank, const Change& change) = 0;
  // Either is called once. The outcome is known then, however long that takes.
  virtual txn::Ended commit() = 0;
  virtual void roll_back() = 0;
};

// For programs that make one transfer after the other.
class Manager {
 public:
  virtual ~Manager() = default;
  virtual std::unique_ptr<GlobalTransaction> begin() = 0;
};

// The product: the decision is in a cell.
std::unique_ptr<Manager> cell_manager(std::shared_ptr<blocking::Client> client, Steps& steps, Duration timeout);
// Nobody: each database commits by itself.
std::unique_ptr<Manager> no_manager();

}  // namespace conclave::transfers
