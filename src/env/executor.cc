#include "env/executor.h"

#include "env/jobs.h"
#include "env/memory.h"

namespace conclave::env {

Jobs& Executor::jobs() {
  if (jobs_ == nullptr) jobs_ = std::make_shared<Jobs>(*this);
  return *jobs_;
}

Memory& Executor::memory() {
  if (memory_ == nullptr) memory_ = std::make_shared<Memory>();
  return *memory_;
}

void Executor::begin_turn() {
  if (jobs_ != nullptr) jobs_->renew();
}

}  // namespace conclave::env
