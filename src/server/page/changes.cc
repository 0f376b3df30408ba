#include "server/page/changes.h"

#include <fmt/format.h>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>

#include "base/codec/base64.h"
#include "base/codec/text.h"
#include "base/log.h"
#include "base/server_number.h"
#include "server/page/tree.h"

namespace conclave::server {
namespace {

using Json = nlohmann::json;
using Changed = client::Outcome<int32_t>;  // the node's version

constexpr std::string_view kMembersNode = "/zookeeper/config";

// The parsed body of a request. Missing fields are empty.
class Body {
 public:
  explicit Body(std::string_view text) : fields_(Json::parse(text, nullptr, /*allow_exceptions=*/false)) {}

  // A field of another type must not count as missing: that would write no data, or remove any version.
  std::optional<HttpAnswer> refuse() const {
    if (!fields_.is_object()) return refusal(400, "the request body must be a JSON object");
    for (const char* name : {"user", "password", "as", "what", "path", "data"}) {
      if (has(name) && !fields_[name].is_string())
        return refusal(400, fmt::format("the field `{}` must be a string", name));
    }
    if (has("version") && !number("version")) return refusal(400, "the field `version` must be a 32-bit integer");
    return std::nullopt;
  }
  std::string text(const char* name) const {
    const auto found = fields_.find(name);
    return found != fields_.end() && found->is_string() ? found->get<std::string>() : "";
  }
  std::optional<int32_t> number(const char* name) const {
    const auto found = fields_.find(name);
    if (found == fields_.end() || !found->is_number_integer()) return std::nullopt;
    const auto value = found->get<double>();
    return value < INT32_MIN || value > INT32_MAX ? std::nullopt : std::optional(found->get<int32_t>());
  }

 private:
  bool has(const char* name) const { return fields_.contains(name) && !fields_[name].is_null(); }

  const Json fields_;
};

HttpAnswer log_in(PageClient& page, const Question& question) {
  const Body body(question.http.body);
  if (auto refused = body.refuse()) return *std::move(refused);
  const std::string as = body.text("as");
  if (!as.empty() && as != "etcd") return refusal(400, "the field `as` must be etcd, or left out");
  const PageLogins::Attempt attempt{.user = body.text("user"),
                                    .password = body.text("password"),
                                    .host = question.from.host,
                                    .is_remote = question.is_remote,
                                    .is_etcd_user = !as.empty()};
  const auto login = page.ask_loop<PageSessions::LoggedIn>(
      [&page, attempt](auto answer) { page.sessions().log_in(attempt, std::move(answer)); });
  if (!login) return login.error();
  return json_answer({{"token", login->token}, {"user", login->user}});
}

HttpAnswer log_out(PageClient& page, const Question& question) {
  const auto done = page.ask_loop<bool>([&page, token = std::string(question.token)](const auto& answer) {
    page.sessions().log_out(token);
    answer(true);
  });
  return done ? json_answer({{"ok", true}}) : done.error();
}

// What the page does not show whole cannot be replaced by what it shows. Nothing: it shows all.
std::optional<HttpAnswer> refuse_part(PageClient& page, const Question& question, const std::string& path) {
  const auto stat = page.ask<client::Outcome<client::Stat>>(
      question, [path](const auto& asker, auto answer) { asker.client.exists(path, {}, std::move(answer)); });
  if (!stat) return stat.error();
  if (!*stat || static_cast<size_t>((*stat)->data_length) <= kShownBytesMax) return std::nullopt;
  return refusal(409, fmt::format("{} is too large to edit in the console: use `conclave shell`", path));
}

HttpAnswer change_node(PageClient& page, const Question& question, const std::string& what, const Body& body) {
  const std::string path = body.text("path");
  const auto data = base64_decode(body.text("data"));
  if (!data) return refusal(400, "data " + data.error().message);
  const auto version = body.number("version");
  if (what == "set" && !version) return refusal(400, "a set request must include the node's expected version");
  if (what == "set") {
    if (auto refused = refuse_part(page, question, path)) return *std::move(refused);
  }
  const auto changed = page.ask<Changed>(question, [=](const auto& asker, const auto& answer) {
    client::Client& client = asker.client;
    // The version that the node has now.
    const auto tell = [answer](const auto& outcome, auto number) {
      answer(outcome ? Changed(number()) : std::unexpected(outcome.error()));
    };
    if (what == "create") {
      client.create(path, *data, {}, [tell](const client::Outcome<client::Created>& created) {
        tell(created, [&] { return created->stat.version; });
      });
    } else if (what == "set") {
      client.set(path, *data, *version,
                 [tell](const client::Outcome<client::Stat>& stat) { tell(stat, [&] { return stat->version; }); });
    } else {
      client.remove(path, version.value_or(client::kAnyVersion),
                    [tell](const client::Outcome<void>& removed) { tell(removed, [] { return 0; }); });
    }
  });
  if (!changed) return changed.error();
  if (!*changed) return refusal(changed->error(), path);
  return json_answer({{"ok", true}, {"version", **changed}});
}

// For those who may change the members of the cell.
HttpAnswer hand_over(PageClient& page, const Question& question, const HandOver& hand, const std::string& replica) {
  const auto number = parse_number<int64_t>(replica, 0);
  if (!number) return refusal(400, "to transfer leadership, set the field `path` to the target replica's ID");
  const auto handed =
      page.ask<HttpAnswer>(question, [&page, &hand, to = *number](const auto& asker, const auto& answer) {
        const state::Service& state = page.replica().state();
        const auto rights = state.acl(kMembersNode, state::super_identities());
        if (!rights || !state.permitted(*rights, state::kWrite, asker.who)) {
          return answer(refusal(403, "transferring leadership requires write permission on /zookeeper/config"));
        }
        const auto done = hand(replica_id_of(to));
        if (!done)
          return answer(refusal(done.error().kind == ErrorKind::invalid_argument ? 400 : 409, done.error().message));
        log::info("page", "transferring leadership at a user's request", {{"to", to}, {"user", asker.user}});
        answer(json_answer({{"ok", true}}));
      });
  return handed ? *handed : handed.error();
}

HttpAnswer change(PageClient& page, const Question& question, const HandOver& hand) {
  const Body body(question.http.body);
  if (auto refused = body.refuse()) return *std::move(refused);
  if (!etcd_caller(question.viewer->who).user.empty()) {
    return refusal(403, "an etcd user cannot change nodes: log in as a user of the cell");
  }
  const std::string what = body.text("what");
  if (what == "hand_over") return hand_over(page, question, hand, body.text("path"));
  if (what == "create" || what == "set" || what == "remove") return change_node(page, question, what, body);
  return refusal(400, "the field `what` must be create, set, remove or hand_over");
}

}  // namespace

Paths change_paths(PageClient& client, HandOver hand_over) {
  return {
      {"POST", "/v1/login", Access::local, [&client](const Question& question) { return log_in(client, question); }},
      {"POST", "/v1/logout", Access::local, [&client](const Question& question) { return log_out(client, question); }},
      {"POST", "/v1/change", Access::user,
       [&client, hand = std::move(hand_over)](const Question& question) { return change(client, question, hand); }}};
}

}  // namespace conclave::server
