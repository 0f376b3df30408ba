// The files that connections of clients within TLS go by: read at the start, and again when one of them changes, for
// connections made from then on. Files with secrets that others may read are refused. Loop thread only; reads on a
// worker once the loop runs.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "env/world.h"
#include "process/certificates.h"
#include "server/tls/settings.h"

namespace conclave::server {

// `hosts` are the names and addresses that clients connect to.
std::unique_ptr<process::Certificates> make_certificates(const TlsSettings& settings, std::vector<std::string> hosts,
                                                         Duration handshake_timeout, env::World world);

// The names and addresses of this replica by which clients within TLS come, as far as the configuration knows them.
std::vector<std::string> client_hosts(const TlsSettings& tls, const settings::MemberSetting& self);
// All files that the settings name.
std::vector<std::string> paths_of(const TlsSettings& settings);
// What they hold. Errors name the file.
Result<tls::Credentials> read_credentials(const TlsSettings& settings);

}  // namespace conclave::server
