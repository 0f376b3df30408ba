// The calls with which one client of the etcd v3 API imports keys, and changes users and permissions. Each is repeated
// until it has a definite outcome. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/bytes.h"
#include "sim/cluster/plan/plan.h"
#include "wire/etcd/methods.h"

namespace conclave::sim::etcd {

inline constexpr std::string_view kGuest = "guest";  // a user, and its role
inline constexpr std::string_view kPassword = "secret";

class Administrator {
 public:
  struct Call {
    wire::etcd::Method method;
    Bytes request;
  };

  explicit Administrator(const Plan& plan) : plan_(plan) {}

  // Any write would end the import, so clients only read meanwhile.
  bool is_importing() const { return plan_.key_import && step_ < kImportSteps; }
  bool has_work() const { return is_importing() || plan_.key_users; }
  size_t step() const { return step_; }
  // REQUIRES: has_work().
  Call next() const;
  void complete(size_t step) { step_ += step == step_ ? 1 : 0; }

 private:
  static constexpr size_t kImportSteps = 4;

  Call next_of_import() const;

  const Plan& plan_;
  size_t step_ = plan_.key_import ? 0 : kImportSteps;
};

}  // namespace conclave::sim::etcd
