// A whole service as gossip values (docs/internals/formats/gossip.md). The first value has the lines of service.h and
// the health of each check. The address, metadata, checks and long tags follow in compressed form, and continue in
// further values if they do not fit. All values keep to the limits of 0.3.0, so that its agents pass them on. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "registry/service.h"

namespace conclave::registry {

inline constexpr size_t kDetailsBytesMax = 32 << 10;  // before compression

// Calls check_service(), and checks the total size.
Result<> check_details(const Service& service);

// Returns the name of the service's value at this position of to_values().
std::string part_name(std::string_view service_key, size_t part);

// A change of health changes only the first value. `host` is the member's address. Agents up to 0.3.0 see the service
// as failing if they would send clients to the wrong place: if it has another address, or its member is in maintenance.
std::vector<Bytes> to_values(const Service& service, std::string_view host, bool member_in_maintenance);

// Completes one of services_of(member). Returns nothing if a value is missing, outdated or not valid.
std::optional<Service> with_details(Service brief, const gossip::Member& member);

}  // namespace conclave::registry
