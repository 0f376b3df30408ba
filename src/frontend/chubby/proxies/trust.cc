#include "frontend/chubby/proxies/trust.h"

#include <algorithm>

#include "wire/chubby/relay.h"

namespace conclave::frontend::chubby {

bool is_of_proxy(const wire::Hello& hello) {
  return hello.credentials_size() == 1 && hello.credentials(0).scheme() == wire::kProxyScheme;
}

bool is_trusted(const std::vector<std::string>& trusted, const state::Identities& who, const state::Service& state) {
  return std::ranges::any_of(trusted, [&](const std::string& entry) {
    const size_t colon = entry.find(':');
    const state::Identity named{entry.substr(0, colon), entry.substr(colon + 1)};
    if (std::ranges::find(who, named) != who.end()) return true;
    if (named.scheme != "ip") return false;
    return state.permitted({{state::kRead, named.scheme, named.id}}, state::kRead, who);
  });
}

}  // namespace conclave::frontend::chubby
