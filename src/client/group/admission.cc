#include "client/group/admission.h"

#include <memory>

#include "env/address.h"

namespace conclave::group {

void Admission::check(const Identity& newcomer) {
  cancel(newcomer.id);
  const auto address = env::parse_address(newcomer.address);
  if (!address) return checked_(newcomer, false);
  network_.connect(*address, timeout_,
                   checks_[newcomer.id].guard([this, newcomer](const Result<std::unique_ptr<env::Stream>>& stream) {
                     cancel(newcomer.id);
                     checked_(newcomer, stream.has_value());
                   }));
}

}  // namespace conclave::group
