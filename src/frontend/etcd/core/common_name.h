// The etcd user that a client certificate names. Pure.
#pragma once

#include <string>
#include <string_view>

namespace conclave::frontend::etcd {

// Returns the most specific common name in an RFC 2253 subject from env::Stream::certified_subject(). The result is
// empty if the subject has no common name, or if that name is hex-encoded or contains a NUL byte.
inline std::string common_name_in(std::string_view subject) {
  while (!subject.empty()) {
    const bool is_wanted = subject.starts_with("CN=");
    if (subject.starts_with("CN=#")) break;
    std::string part;
    size_t at = 0;
    for (; at < subject.size() && subject[at] != ',' && subject[at] != '+'; ++at) {
      if (is_wanted && subject.substr(at).starts_with("\\00")) return {};
      if (subject[at] == '\\' && at + 1 < subject.size()) ++at;
      part += subject[at];
    }
    if (is_wanted) return part.substr(3);
    subject.remove_prefix(at < subject.size() ? at + 1 : at);
  }
  return {};
}

}  // namespace conclave::frontend::etcd
