// The keys, leases and watches of the etcd v3 API in the console. They are read from this replica's state in slices,
// and pass through Permissions. Keys travel in base64, because they may be any bytes.
#pragma once

#include <optional>
#include <string>

#include "server/page/part.h"
#include "server/part.h"

namespace conclave::server {

// References outlive the paths.
Paths key_paths(PageClient& page);                            // /v1/keys, /v1/key
Paths lease_paths(PageClient& page, const EtcdServer& etcd);  // /v1/leases, /v1/lease
Paths watch_paths(PageClient& page, const EtcdServer& etcd);  // /v1/watches

class KeysPagePart final : public Part {
 public:
  explicit KeysPagePart(PagePart& page) : page_(page) {}

  Result<> start() override {
    page_.offer(key_paths(page_.client()));
    page_.offer(lease_paths(page_.client(), page_.etcd()));
    page_.offer(watch_paths(page_.client(), page_.etcd()));
    return {};
  }

 private:
  PagePart& page_;
};

inline constexpr size_t kKeyRowsMax = 200;          // in one answer
inline constexpr size_t kKeyRowBytesMax = 1 << 20;  // likewise; the rest counts as "more"

// Returns nothing if the etcd v3 API would admit the reader.
std::optional<HttpAnswer> refuse_keys(PageClient& page, const Question& question);
// An absent parameter is empty.
PageClient::Outcome<Bytes> base64_parameter(const Question& question, const char* name);
// As etcdctl shows it.
std::string lease_text(int64_t lease);

}  // namespace conclave::server
