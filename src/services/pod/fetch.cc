#include "services/pod/fetch.h"

#include <utility>

#include "os/world.h"

namespace conclave::cli {

Result<http::Response> fetch(http::Question question, const TlsContext& tls) {
  auto world = os::World::create({});
  if (!world) return std::unexpected(world.error());
  CellNetwork network((*world)->env(), tls);
  Result<http::Response> answer;
  const http::Call call((*world)->loop(), network.get(), std::move(question), [&](Result<http::Response> response) {
    answer = std::move(response);
    (*world)->stop();
  });
  (*world)->run();
  return answer;
}

}  // namespace conclave::cli
