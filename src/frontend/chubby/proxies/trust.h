// Which connections the master takes as proxies (chubby.proxies). Pure.
#pragma once

#include <string>
#include <vector>

#include "state/service/service.h"
#include "wire/chubby/message.h"

namespace conclave::frontend::chubby {

namespace wire = conclave::wire::chubby;

bool is_of_proxy(const wire::Hello& hello);

// Does an entry of `trusted` name one of `who`? Entries are "x509:SUBJECT", "ip:ADDRESS" and "ip:ADDRESS/BITS".
bool is_trusted(const std::vector<std::string>& trusted, const state::Identities& who, const state::Service& state);

}  // namespace conclave::frontend::chubby
