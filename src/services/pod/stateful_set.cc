#include "services/pod/stateful_set.h"

#include <fmt/format.h>
#include <nlohmann/json.hpp>
#include <utility>

#include "os/read_file.h"
#include "security/tls/context.h"
#include "services/pod/fetch.h"
#include "services/pod/pod.h"

namespace conclave::cli {
namespace {

using Json = nlohmann::json;

constexpr Duration kApiPatience = Duration::seconds(3);

Result<Json> object_in(std::string_view text, const char* kind) {
  Json object = Json::parse(text, nullptr, /*allow_exceptions=*/false);
  if (object.is_object() && object["kind"] == kind) return object;
  return fail(ErrorKind::corrupt, fmt::format("the Kubernetes API response is not a {} object", kind));
}

// Null if it is not there: the API leaves out what is 0 or empty.
Json field_of(const Json& object, const char* part, const char* key) {
  const auto found = object.find(part);
  return found != object.end() && found->contains(key) ? found->at(key) : Json();
}

Result<std::string> read_account_file(const std::string& account, const char* name) {
  auto content = os::read_whole_file(fmt::format("{}/{}", account, name));
  if (content) return content;
  return fail(content.error().kind, fmt::format("{}/{} {}", account, name, content.error().message));
}

std::string first_line_of(const std::string& text) {
  return text.substr(0, text.find_first_of("\r\n"));
}

}  // namespace

Result<StatefulSetSize> size_in(std::string_view scale) {
  const auto object = object_in(scale, "Scale");
  if (!object) return std::unexpected(object.error());
  StatefulSetSize size;
  for (const auto& [part, count] : {std::pair("spec", &size.wanted), std::pair("status", &size.present)}) {
    const Json value = field_of(*object, part, "replicas");
    if (value.is_null()) continue;
    if (!value.is_number_unsigned() || value.get<uint64_t>() > uint64_t{kPodsMax}) {
      return fail(ErrorKind::limit, fmt::format("the StatefulSet must have 0 to {} replicas", kPodsMax));
    }
    *count = value.get<int64_t>();
  }
  return size;
}

Result<bool> founded_in(std::string_view config_map) {
  const auto object = object_in(config_map, "ConfigMap");
  if (!object) return std::unexpected(object.error());
  return !field_of(*object, "data", "founded").is_null();
}

StatefulSet::StatefulSet(std::string name, env::Address api, std::string account)
    : name_(std::move(name)), api_(std::move(api)), account_(std::move(account)) {}

Result<std::string> StatefulSet::call(std::string_view group, std::string_view resource, std::string_view patch) const {
  const auto token = read_account_file(account_, "token"), authority = read_account_file(account_, "ca.crt"),
             space = read_account_file(account_, "namespace");
  for (const Result<std::string>* file : {&token, &authority, &space}) {
    if (!*file) return *file;
  }
  tls::Credentials credentials;
  credentials.authorities = tls::StoreFile{.name = account_ + "/ca.crt", .content = *authority, .password = {}};
  const auto context = tls::Context::make(credentials);
  if (!context) return std::unexpected(context.error());

  http::Question question{.server = api_,
                          .method = patch.empty() ? "GET" : "PATCH",
                          .target = fmt::format("/{}/namespaces/{}/{}", group, first_line_of(*space), resource),
                          .patience = kApiPatience};
  question.content.fields["Authorization"] = "Bearer " + first_line_of(*token);
  if (!patch.empty()) question.content.fields["Content-Type"] = "application/merge-patch+json";
  question.content.body = patch;
  const std::string what = fmt::format("{} {} at {}", question.method, question.target, env::to_string(api_));
  auto answer = fetch(std::move(question), *context);
  if (!answer) return fail(answer.error().kind, fmt::format("{}: {}", what, answer.error().message));
  if (answer->status != 200) return fail(ErrorKind::unavailable, fmt::format("{}: status {}", what, answer->status));
  return std::move(answer->body);
}

Result<StatefulSetSize> StatefulSet::size() const {
  const auto scale = call("apis/apps/v1", fmt::format("statefulsets/{}/scale", name_));
  if (!scale) return std::unexpected(scale.error());
  return size_in(*scale);
}

Result<bool> StatefulSet::founded() const {
  const auto config_map = call("api/v1", record());
  if (!config_map) return std::unexpected(config_map.error());
  return founded_in(*config_map);
}

Result<> StatefulSet::record_founded() const {
  const auto answer = call("api/v1", record(), R"({"data":{"founded":"true"}})");
  return answer ? Result<>() : std::unexpected(answer.error());
}

}  // namespace conclave::cli
