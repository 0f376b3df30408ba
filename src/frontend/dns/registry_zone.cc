#include "frontend/dns/registry_zone.h"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "base/codec/text.h"
#include "base/log.h"
#include "registry/zone.h"

namespace conclave::frontend::dns {
namespace {

constexpr char kLocalAgent[] = "127.0.0.1";

std::string relative(const Name& name, const Name& apex) {
  std::string out;
  const std::vector<std::string_view> labels = name.labels();
  for (size_t i = 0; i < labels.size() - apex.label_count(); ++i) {
    if (labels[i].contains('.')) return ".";  // inside of a label: nobody's name
    if (i > 0) out += '.';
    out += lower_case(labels[i]);
  }
  return out;
}

}  // namespace

Result<RegistryOptions> parse_registry(std::string_view text, uint16_t port) {
  const auto refuse = [&](std::string_view why) {
    return fail(ErrorKind::invalid_argument, fmt::format("\"{}\" is not a valid registry zone: {}", text, why));
  };
  const size_t equals = std::min(text.find('='), text.size());
  auto apex = Name::parse(text.substr(0, equals));
  if (!apex) return refuse(apex.error().message);
  RegistryOptions options{.apex = *std::move(apex), .agent = {.host = kLocalAgent, .port = port}};
  if (equals == text.size()) return options;
  std::string_view agent = text.substr(equals + 1);
  const size_t colon = agent.ends_with(']') ? agent.size() : std::min(agent.rfind(':'), agent.size());
  const std::string_view number = agent.substr(std::min(colon + 1, agent.size()));
  agent = agent.substr(0, colon);
  const bool in_brackets = agent.starts_with('[') && agent.ends_with(']');
  if (in_brackets) agent = agent.substr(1, agent.size() - 2);
  if (!number.empty()) options.agent.port = parse_number<uint16_t>(number).value_or(0);
  if (agent.empty() || options.agent.port == 0) {
    return refuse("expected NAME=HOST:PORT, with the HTTP address of a registry agent");
  }
  if (agent.contains(':') && !in_brackets) return refuse("an IPv6 address needs brackets");
  options.agent.host = agent;
  return options;
}

RegistryZone::RegistryZone(const env::Clock& clock, env::Executor& executor, env::Network& network,
                           RegistryOptions options, uint32_t ttl)
    : clock_(clock), executor_(executor), network_(network), options_(std::move(options)), ttl_(ttl) {
  ask();
}

void RegistryZone::ask() {
  asked_at_ = clock_.now();
  http::Question question{.server = options_.agent, .target = registry::kZonePath};
  if (failure_.empty()) {  // otherwise whether the agent is back matters more than a change
    question.target = registry::zone_question(text_, kWait);
    question.patience = question.patience + kWait;
  }
  call_ = std::make_unique<http::Call>(executor_, network_, std::move(question),
                                       [this](const Result<http::Response>& response) {
                                         const Instant next = take(response);
                                         call_.reset();
                                         timer_ = executor_.schedule(next - clock_.now(), [this] { ask(); });
                                       });
}

Instant RegistryZone::take(const Result<http::Response>& response) {
  const Instant now = clock_.now();
  const Instant usual = std::max(now, asked_at_ + kAskEvery);
  const bool not_joined =
      response && response->status == registry::kZoneNotJoined && response->type == registry::kZoneType;
  std::string failure;
  if (!response) {
    failure = response.error().message;
  } else if (not_joined) {
    failure = "the agent has not joined the registry yet";
  } else if (response->status != 200) {
    failure = fmt::format("status {}", response->status);
  } else if (response->type != registry::kZoneType) {
    failure = "the server at this address is not a registry agent";
  }
  if (failure != failure_) {
    const std::string zone = options_.apex.text();
    const std::string agent = env::to_string(options_.agent);
    if (failure.empty()) {
      log::info("dns", "receiving service health from the registry agent", {{"zone", zone}, {"agent", agent}});
    } else {
      log::warning("dns", "cannot get service health from the registry agent",
                   {{"zone", zone}, {"agent", agent}, {"reason", failure}});
    }
  }
  failure_ = std::move(failure);
  // A restarted agent knows less than it did before, so its earlier records are kept for as long as R1 allows.
  const bool has_better = was_joined_ && now + kAskEvery * 2 - heard_at_ <= kOldMax;
  if (!failure_.empty() && (!not_joined || has_better)) return usual;
  was_joined_ = !not_joined;
  is_heard_ = true;
  heard_at_ = now;
  if (response->body == text_) return usual;
  read(response->body);
  return now + kAfterChange;
}

void RegistryZone::read(const std::string& text) {
  std::map<std::string, std::string> texts;
  for (const registry::ZoneRecord& line : registry::read_zone(text)) {
    texts[lower_case(line.name)] += fmt::format("{}\n", line.record);
  }
  text_ = text;
  names_.clear();
  for (const auto& [name, records] : texts) {
    names_[name] = std::make_shared<const std::vector<FileRecord>>(parse_records(records, options_.apex, ttl_).records);
    for (size_t dot = name.find('.'); dot != std::string::npos; dot = name.find('.', dot + 1)) {
      names_.emplace(name.substr(dot + 1), nullptr);
    }
  }
}

void RegistryZone::look_up(const Name& name, Done done) {
  if (!is_heard_ || clock_.now() - heard_at_ > kOldMax) {
    return done(conclave::chubby::failed(conclave::chubby::CallCode::unknown,
                                         fmt::format("the agent at {}: {}", env::to_string(options_.agent), failure_)));
  }
  const auto found = names_.find(relative(name, options_.apex));
  if (found == names_.end() && text_.starts_with(registry::kZoneIncomplete) && name != options_.apex) {  // R2
    return done(conclave::chubby::failed(
        conclave::chubby::CallCode::unknown,
        fmt::format("the agent at {} is not in contact with the registry", env::to_string(options_.agent))));
  }
  if (found == names_.end()) return done(NodeRecords());
  done(NodeRecords{.exists = true, .parts = {found->second}, .stands_for_targets = !found->first.contains('.')});
}

}  // namespace conclave::frontend::dns
