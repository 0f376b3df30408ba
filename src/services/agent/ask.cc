#include "services/agent/ask.h"

#include <cstdio>
#include <fmt/format.h>
#include <optional>

#include "admin/session/run.h"
#include "cli/command/print_text.h"
#include "os/world.h"
#include "wire/http/call.h"

namespace conclave::cli {

int ask_agent(const env::Address& agent, const std::string& target, const std::string& method) {
  const auto complain = [&](const std::string& why) {
    print_text(stderr, fmt::format("conclave registry: the agent at {}: {}\n", env::to_string(agent), why));
  };
  const auto world = os::World::create({});
  if (!world) {
    fmt::print(stderr, "conclave registry: {}\n", world.error().message);
    return kCellUnreachable;
  }
  std::optional<Result<http::Response>> answer;
  const http::Call call((*world)->loop(), (*world)->network(), {.server = agent, .method = method, .target = target},
                        [&](Result<http::Response> response) {
                          answer = std::move(response);
                          (*world)->stop();
                        });
  (*world)->run();
  if (!answer || !*answer) {
    complain(answer ? answer->error().message : "no answer");
    return kCellUnreachable;
  }
  const http::Response& response = **answer;
  if (response.type != http::Response().type && response.type != "application/json") {
    complain("the server at this address is not a registry agent");
    return kCellUnreachable;
  }
  if (response.status == 404 && response.body.starts_with("GET /")) {  // it tells what it has
    complain("the registry agent runs a Conclave release that does not support this request");
    return kCellRefused;
  }
  if (response.status != 200) {
    complain(response.body.substr(0, response.body.find_last_not_of('\n') + 1));
    return kCellRefused;
  }
  if (method == "GET") print_text(stdout, response.body);
  return kCellDone;
}

}  // namespace conclave::cli
