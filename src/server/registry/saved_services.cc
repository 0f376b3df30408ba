#include "server/registry/saved_services.h"

#include <fmt/format.h>
#include <utility>

#include "env/whole_file.h"
#include "server/consul/definition.h"

namespace conclave::server {
namespace {

constexpr std::string_view kSavedServices = "services.json";
constexpr size_t kSavedBytesMax = 64 << 20;

// The JSON library reports a missing field or a wrong type by an exception.
Result<registry::LocalState> local_state_of(const consul::Json& json) try {
  registry::LocalState state;
  json.at("maintenance").get_to(state.maintenance);
  json.at("machine_maintenance").get_to(state.machine_maintenance);
  for (const consul::Json& service : json.at("registered")) {
    auto spec = consul::read_service(service);
    if (!spec) return std::unexpected(spec.error());
    state.registered.push_back(*std::move(spec));
  }
  for (const auto& [id, heartbeat] : json.at("heartbeats").items()) {
    auto result = consul::read_check_update(heartbeat.at("result"));
    if (!result) return std::unexpected(result.error());
    state.heartbeats[id] = {.result = *std::move(result), .expires_ms = heartbeat.at("expires_ms")};
  }
  return state;
} catch (const consul::Json::exception& error) {
  return fail(ErrorKind::corrupt, error.what());
}

}  // namespace

Result<registry::LocalState> read_saved_services(env::Files& files) {
  const auto exists = files.exists(kSavedServices);
  if (!exists) return std::unexpected(exists.error());
  if (!*exists) return registry::LocalState();
  const auto file = files.open(kSavedServices, env::Files::Open::read_only);
  if (!file) return std::unexpected(file.error());
  const auto size = (*file)->size();
  if (!size) return std::unexpected(size.error());
  const auto text = (*file)->read_at(0, std::min<size_t>(*size, kSavedBytesMax));
  if (!text) return std::unexpected(text.error());
  auto state = consul::parse_json(*text).and_then(local_state_of);
  if (state) return state;
  return fail(ErrorKind::corrupt,
              fmt::format("the file {} is damaged ({}): delete it to start without the registered services",
                          kSavedServices, state.error().message));
}

Result<> write_saved_services(env::Files& files, const registry::LocalState& state) {
  consul::Json json{{"registered", consul::Json::array()},
                    {"heartbeats", consul::Json::object()},
                    {"maintenance", state.maintenance},
                    {"machine_maintenance", state.machine_maintenance}};
  for (const registry::ServiceSpec& spec : state.registered) json["registered"].push_back(consul::write_service(spec));
  for (const auto& [id, heartbeat] : state.heartbeats) {
    json["heartbeats"][id] = {
        {"result", {{"Status", consul::status_text(heartbeat.result.status)}, {"Output", heartbeat.result.output}}},
        {"expires_ms", heartbeat.expires_ms}};
  }
  return env::write_whole(files, kSavedServices, json.dump(-1, ' ', false, consul::Json::error_handler_t::replace));
}

}  // namespace conclave::server
