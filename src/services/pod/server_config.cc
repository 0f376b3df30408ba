#include "services/pod/server_config.h"

#include <fmt/format.h>
#include <map>
#include <string_view>
#include <utility>

#include "base/codec/text.h"
#include "base/printing/json.h"
#include "security/login/identities.h"
#include "server/configuration.h"
#include "settings/load.h"

namespace conclave::cli {
namespace {

constexpr uint16_t kPodLockPort = 2190, kPodTlsPort = 2281, kPodEtcdPort = 2379;

using Values = std::map<std::string, std::string>;  // by the name of the setting, in TOML

// A string of JSON is one of TOML.
Values fixed_values(const Pod& pod, const PodSettings& given) {
  return {{"cell.name", json_string(given.cell)},
          {"cell.incarnation", json_string(given.incarnation)},
          {"cell.reconfig", "true"},
          {"replica.id", std::to_string(pod.id())},
          {"replica.data_directory", json_string(given.data_directory)},
          {"replica.journal_directory", R"("")"},
          {"clients.super_digest", json_string(login::digest_id("super:" + given.password))},
          {"http.enabled", "true"}};
}

Values default_values(const Pod& pod, const PodSettings& given) {
  const std::string listen = json_string(pod.own_address_only ? pod.host_of(pod.ordinal) : "");
  Values values = {
      {"chubby.port", std::to_string(kPodLockPort)}, {"http.exporter", "true"}, {"http.exporter_address", listen}};
  if (pod.own_address_only) {
    values["http.address"] = values["chubby.address"] = listen;
  } else {
    values.emplace("replica.listen_on_all_addresses", "true");
  }
  if (given.serves_etcd) {
    values.insert({{"etcd.port", std::to_string(kPodEtcdPort)},
                   {"etcd.address", listen},
                   {"etcd.tls", given.authorities.empty() ? "false" : "true"}});
  }
  if (given.authorities.empty()) return values;
  values.insert({{"tls.port", std::to_string(kPodTlsPort)},
                 {"tls.authorities", json_string(given.authorities)},
                 {"tls.certificate", json_string(given.certificate)},
                 {"tls.key", json_string(given.key)},
                 {"tls.client_certificates", R"("want")"},
                 {"tls.lock_service", R"("both")"},
                 {"tls.peers", "true"}});
  return values;
}

// "tls" of a line " [ tls ]  # ..."; empty for any other line.
std::string section_of(std::string_view line) {
  std::string header(take_until('#', &line));
  std::erase_if(header, [](char c) { return c == ' ' || c == '\t' || c == '"' || c == '\''; });
  return header.starts_with('[') && header.ends_with(']') ? header.substr(1, header.size() - 2) : "";
}

// A section stands in a file once, so each value goes below its header, or beside its dotted keys, where the text has
// these.
std::string with_values(std::string_view text, const Values& values) {
  std::map<std::string, std::string> sections;
  for (const auto& [name, value] : values) {
    const size_t dot = name.find('.');
    sections[name.substr(0, dot)] += fmt::format("{} = {}\n", name.substr(dot + 1), value);
  }
  std::string merged;
  for (bool is_at_top = true; !text.empty();) {
    const std::string_view line = take_line(&text);
    is_at_top = is_at_top && section_of(line).empty();
    if (const auto added =
            sections.extract(is_at_top ? std::string(trimmed(line.substr(0, line.find('.')), " \t")) : "")) {
      for (std::string_view rest = added.mapped(); !rest.empty();)
        merged += fmt::format("{}.{}\n", added.key(), take_line(&rest));
    }
    merged += fmt::format("{}\n", line);
    if (const auto added = sections.extract(section_of(line))) merged += added.mapped();
  }
  for (const auto& [section, lines] : sections) merged += fmt::format("\n[{}]\n{}", section, lines);
  return merged;
}

// A text with settings, without the checks that need members.
struct PartialConfiguration {
  server::Configuration values;
  settings::Problems problems;
  const settings::Table table = table_of(values);
  settings::Report report;

  PartialConfiguration(const std::string& file, const std::string& text)
      : report(file, settings::Report::Format::toml, table, &problems) {
    settings::read_toml([&text](const std::string&) -> Result<std::string> { return text; },
                        {.table = table, .members = values.cell.members, .other_zoo_keys = {}}, &report);
  }

  Result<> verdict() const {
    if (!problems.has_errors()) return {};
    std::string lines;
    for (const settings::Problem& problem : problems.sorted())
      lines += (lines.empty() ? "" : "\n") + to_string(problem);
    return fail(ErrorKind::invalid_argument, lines);
  }
};

}  // namespace

Result<PodConfig> configure_pod(const Pod& pod, const PodSettings& given) {
  constexpr std::string_view kOwn =
      "is set automatically by `conclave pod run`: remove the setting from the file given with --config";
  PartialConfiguration users(given.file, given.text);
  Values values = fixed_values(pod, given);
  for (const auto& [name, value] : values) {
    if (users.report.given(name)) users.report.error(name, kOwn);
  }
  if (!users.values.cell.members.empty()) {
    users.report.error(users.values.cell.members.front().where, fmt::format("cell.members {}", kOwn));
  }
  if (auto good = users.verdict(); !good) return std::unexpected(good.error());
  for (auto& [name, value] : default_values(pod, given)) {
    if (!users.report.given(name)) values.emplace(name, std::move(value));
  }

  std::string text = with_values(given.text, values);
  const PartialConfiguration whole(given.file + " (plus generated settings)", text);
  if (auto good = whole.verdict(); !good) return std::unexpected(good.error());
  const server::Configuration& c = whole.values;
  const bool within_tls = c.tls.port != 0 && (c.tls.only || c.peer_tls.connect);
  if (within_tls && given.authorities.empty()) {
    return fail(ErrorKind::invalid_argument, "TLS is enabled, so --tls-ca, --tls-cert and --tls-key are required");
  }
  const bool everywhere = c.http.address.empty() || c.http.address == "0.0.0.0" || c.http.address == "::";
  return PodConfig{.text = std::move(text),
                   .client_port = static_cast<uint16_t>(c.clients.port),
                   .tls_port = within_tls ? std::optional(static_cast<uint16_t>(c.tls.port)) : std::nullopt,
                   .http = {everywhere ? "localhost" : c.http.address, static_cast<uint16_t>(c.http.port)}};
}

std::string members_text(const Pod& pod, int64_t pods, bool may_vote) {
  using wire::zookeeper::format_host_port;
  std::string text;
  for (int64_t ordinal = 0; ordinal < pods; ++ordinal) {
    const wire::zookeeper::ServerLine member = pod.member(ordinal);
    const bool self = ordinal == pod.ordinal;
    const bool stands_in = !may_vote && pod.ordinal == 0 && ordinal == 1;  // a list needs a voter
    const bool voter = (!member.observer && (may_vote || !self)) || stands_in;
    text += fmt::format("\n[[cell.members]]\nid = {}\npeer = \"{}\"\nclient = \"{}\"\nvoter = {}\n", member.id,
                        format_host_port(member.peers.front()), format_host_port(*member.client), voter);
  }
  return text;
}

}  // namespace conclave::cli
