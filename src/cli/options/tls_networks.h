// The networks of a service, with TLS if its options ask for it.
#pragma once

#include "cli/options/tls_files.h"
#include "process/process.h"

namespace conclave::cli {

inline Result<env::Network*> network_to_servers(process::Process& process, const TlsFiles& files) {
  if (files.authorities.empty()) return &process.world().network();
  return process.tls_network(
      {"servers", {files.authorities, files.certificate, files.key}, [files] { return read_tls(files); }});
}

inline Result<env::Network*> network_for_clients(process::Process& process, const TlsFiles& files,
                                                 decltype(&read_listen_tls) read = read_listen_tls) {
  process.world().network().limit_newcomers({});
  if (files.certificate.empty()) return &process.world().network();
  return process.tls_network(
      {"clients", {files.authorities, files.certificate, files.key}, [files, read] { return read(files); }});
}

}  // namespace conclave::cli
