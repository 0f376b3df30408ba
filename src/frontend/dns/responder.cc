#include "frontend/dns/responder.h"

#include <algorithm>
#include <fmt/format.h>
#include <map>
#include <set>
#include <utility>

#include "base/log.h"
#include "frontend/dns/message/answer_writer.h"

namespace conclave::frontend::dns {
namespace {

using conclave::chubby::CallError;
using conclave::chubby::Outcome;

constexpr Duration kTellingPause = Duration::seconds(10);
constexpr size_t kTargetLookUpsMax = 10'000;  // in flight; further answers go without addresses
// There are no secondary servers that would heed these: serial, refresh, retry and expire.
constexpr uint32_t kSoaNumbers[] = {1, 3'600, 600, 86'400};
constexpr uint16_t kTransferFirst = 251, kTransferLast = 254;  // IXFR, AXFR, MAILB, MAILA

bool is_transfer(Type type) {
  const auto number = static_cast<uint16_t>(type);
  return number >= kTransferFirst && number <= kTransferLast;
}

// The records of one type, each once. None: an empty set.
RrSet set_of(const Name& owner, Type type, const NodeRecords& node) {
  RrSet set{.owner = owner, .type = type};
  for (const Records& part : node.parts) {
    if (!part) continue;
    for (const FileRecord& record : *part) {
      if (record.type != type) continue;
      set.ttl = set.rdata.empty() ? record.ttl : std::min(set.ttl, record.ttl);
      set.rdata.push_back(record.rdata);
    }
  }
  if (node.parts.size() == 1 && set.rdata.size() < 2) return set;
  std::ranges::sort(set.rdata);
  set.rdata.erase(std::ranges::unique(set.rdata).begin(), set.rdata.end());
  return set;
}

bool has_address(const NodeRecords& node) {
  const auto is_address = [](const FileRecord& record) { return record.type == Type::a || record.type == Type::aaaa; };
  return std::ranges::any_of(node.parts,
                             [&](const Records& part) { return part && std::ranges::any_of(*part, is_address); });
}

}  // namespace

Result<std::unique_ptr<Responder>> Responder::create(const Outside& outside, const ResponderOptions& options) {
  std::unique_ptr<Responder> responder(new Responder(outside.clock, options));
  TreeLimits limits = options.limits;
  const size_t trees = std::max<size_t>(1, options.zones.size());
  limits.nodes_max = std::max<size_t>(1, limits.nodes_max / trees);
  limits.bytes_max /= trees;
  for (const Zone& zone : options.zones) {
    auto tree = std::make_unique<ZoneTree>(outside.service, zone, options.ttl, limits);
    if (auto added = responder->add_zone(zone.apex, std::move(tree), options); !added) {
      return std::unexpected(added.error());
    }
  }
  for (const RegistryOptions& registry : options.registries) {
    auto source =
        std::make_unique<RegistryZone>(outside.clock, outside.executor, outside.network, registry, options.ttl);
    if (auto added = responder->add_zone(registry.apex, std::move(source), options); !added) {
      return std::unexpected(added.error());
    }
  }
  return responder;
}

Result<> Responder::add_zone(const Name& apex, std::unique_ptr<ZoneSource> source, const ResponderOptions& options) {
  if (std::ranges::find(zones_, apex, &Served::apex) != zones_.end()) {
    return fail(ErrorKind::invalid_argument, fmt::format("the zone {} is specified twice", apex.text()));
  }
  Served served{.apex = apex, .source = std::move(source), .soa = {}, .ns = {}};
  served.ns = {.owner = apex, .type = Type::ns, .ttl = options.ttl};
  for (const std::string& text : options.name_servers) {
    const auto name = Name::parse(text, apex);
    if (!name) return std::unexpected(name.error());
    served.ns.rdata.push_back(name->wire());
  }
  const auto contact = Name::parse("hostmaster", apex);
  if (!contact) return std::unexpected(contact.error());
  Rdata soa = served.ns.rdata.front() + contact->wire();
  for (const uint32_t number : kSoaNumbers) append_u32(number, &soa);
  append_u32(options.ttl, &soa);  // of "there is none" (RFC 2308)
  served.soa = {.owner = apex, .type = Type::soa, .ttl = options.ttl, .rdata = {std::move(soa)}};
  zones_.push_back(std::move(served));
  return {};
}

Responder::Served* Responder::zone_of(const Name& name) {
  Served* found = nullptr;
  for (Served& zone : zones_) {
    if (!name.is_at_or_below(zone.apex)) continue;
    if (found == nullptr || zone.apex.wire().size() > found->apex.wire().size()) found = &zone;
  }
  return found;
}

void Responder::respond(const Question& question, size_t bytes_max, Done done) {
  Served* const zone = zone_of(question.name);
  if (zone == nullptr || question.klass != kClassIn || is_transfer(question.type)) {
    return done(Answer{.rcode = Rcode::refused});
  }
  const bool at_apex = question.name == zone->apex;
  if (at_apex && (question.type == Type::soa || question.type == Type::ns)) {
    RrSet set = question.type == Type::soa ? zone->soa : zone->ns;
    set.owner = question.name;
    Answer answer{.authoritative = true};
    answer.answers.push_back(std::move(set));
    return add_addresses(std::move(answer), bytes_max, std::move(done));
  }
  look_up(*zone, question.name,
          [this, zone, question, at_apex, bytes_max, done = std::move(done)](Outcome<NodeRecords> node) mutable {
            if (!node) {
              tell_failure(question.name, node.error());
              return done(Answer{.rcode = Rcode::server_failure});
            }
            if (at_apex) node->exists = true;
            Answer answer = answer_from(*zone, question, *node);
            const bool is_alias = !answer.answers.empty() && answer.answers.front().type == Type::cname;
            if (is_alias) return follow_alias(std::move(answer), question.type, std::move(done));
            add_addresses(std::move(answer), bytes_max, std::move(done));
          });
}

// Adds the addresses of a target in this server's zones (RFC 1034 4.3.2). The client's resolver follows all others.
void Responder::follow_alias(Answer answer, Type type, Done done) {
  const Name target = Name::read(answer.answers.front().rdata.front(), 0).value();
  const Served* const zone = zone_of(target);
  if (zone == nullptr) return done(std::move(answer));
  look_up(*zone, target,
          [this, target, type, answer = std::move(answer), done = std::move(done)](Outcome<NodeRecords> node) mutable {
            if (!node) return done(Answer{.rcode = Rcode::server_failure});
            RrSet set = set_of(target, type, *node);
            shuffle(&set);
            if (!set.rdata.empty()) answer.answers.push_back(std::move(set));
            done(std::move(answer));
          });
}

void Responder::look_up(const Served& zone, const Name& name, ZoneSource::Done done) {
  zone.source->look_up(name, [this, &zone, name, done = std::move(done)](Outcome<NodeRecords> node) mutable {
    if (node) add_name_server(zone, name, &*node);
    done(std::move(node));
  });
}

void Responder::add_name_server(const Served& zone, const Name& name, NodeRecords* node) const {
  for (const Rdata& rdata : zone.ns.rdata) {
    const Name server = Name::read(rdata, 0).value();
    if (!server.is_at_or_below(name)) continue;
    node->exists = true;
    if (server != name || has_address(*node)) continue;
    std::vector<FileRecord> records;
    for (const std::string& host : own_hosts_()) {
      if (auto ipv4 = parse_ipv4(host)) records.push_back({.type = Type::a, .ttl = zone.ns.ttl, .rdata = *ipv4});
      if (auto ipv6 = parse_ipv6(host)) records.push_back({.type = Type::aaaa, .ttl = zone.ns.ttl, .rdata = *ipv6});
    }
    node->parts.push_back(std::make_shared<const std::vector<FileRecord>>(std::move(records)));
  }
}

// Most clients use the first record, and an answer that is too large keeps the first ones. SRV records are ordered by
// priority, so that it keeps those that clients must prefer.
void Responder::shuffle(RrSet* set) {
  std::vector<Rdata>& records = set->rdata;
  for (size_t left = records.size(); left > 1; --left) std::swap(records[left - 1], records[random_.below(left)]);
  if (set->type != Type::srv) return;
  std::ranges::stable_sort(records, {}, [](const Rdata& rdata) { return BytesView(rdata).substr(0, 2); });
}

Answer Responder::answer_from(const Served& zone, const Question& question, const NodeRecords& node) {
  Answer answer{.authoritative = true};
  if (!node.exists) answer.rcode = Rcode::no_such_name;
  if (node.exists && question.type == Type::any) {  // RFC 8482 4.2
    answer.answers.push_back(
        {.owner = question.name, .type = Type::hinfo, .ttl = zone.soa.ttl, .rdata = {Rdata("\7RFC8482\0", 9)}});
    return answer;
  }
  RrSet set = set_of(question.name, question.type, node);
  const bool takes_alias = question.type == Type::a || question.type == Type::aaaa || question.type == Type::cname;
  if (node.stands_for_targets && takes_alias && !has_address(node)) {
    set = set_of(question.name, Type::srv, node);
    set.type = Type::cname;
    if (!set.rdata.empty()) set.rdata = {Rdata(target_of(Type::srv, set.rdata[random_.below(set.rdata.size())]))};
  }
  if (set.rdata.empty()) {
    answer.authority.push_back(zone.soa);
  } else {
    shuffle(&set);
    answer.answers.push_back(std::move(set));
  }
  return answer;
}

// The addresses of targets, until all have been looked up.
struct Responder::Adding {
  Answer answer;
  std::vector<std::vector<RrSet>> found;  // by target
  size_t missing = 1;                     // one more, until all are asked for
  Done done;

  void got_one() {
    if (--missing > 0) return;
    for (std::vector<RrSet>& sets : found) std::ranges::move(sets, std::back_inserter(answer.additional));
    done(std::move(answer));
  }
};

std::vector<Name> Responder::targets_of(const Answer& answer, size_t bytes_max) {
  std::vector<Name> targets;
  std::set<Bytes> seen;
  size_t bytes = 0;
  for (const RrSet& set : answer.answers) {
    if (set.type != Type::srv && set.type != Type::ns) continue;
    for (const Rdata& rdata : set.rdata) {
      bytes += record_bytes(rdata);
      if (bytes > bytes_max || target_look_ups_ + targets.size() >= kTargetLookUpsMax) return targets;
      Name target = Name::read(target_of(set.type, rdata), 0).value();
      if (zone_of(target) != nullptr && seen.insert(target.lower().wire()).second) targets.push_back(std::move(target));
    }
  }
  return targets;
}

void Responder::add_addresses(Answer answer, size_t bytes_max, Done done) {
  const std::vector<Name> targets = targets_of(answer, bytes_max);
  if (targets.empty()) return done(std::move(answer));
  const auto adding = std::make_shared<Adding>();
  adding->answer = std::move(answer);
  adding->found.resize(targets.size());
  adding->missing += targets.size();
  adding->done = std::move(done);
  target_look_ups_ += targets.size();
  const auto look_up_target = [&](const Served& zone, size_t i) {
    look_up(zone, targets[i], [this, adding, i, target = targets[i]](const Outcome<NodeRecords>& node) {
      --target_look_ups_;
      // That it cannot be looked up is no failure of the answer.
      for (const Type type : {Type::a, Type::aaaa}) {
        RrSet set = node ? set_of(target, type, *node) : RrSet();
        shuffle(&set);
        if (!set.rdata.empty()) adding->found[i].push_back(std::move(set));
      }
      adding->got_one();
    });
  };
  for (const Served& zone : zones_) {
    zone.source->batch([&] {
      for (size_t i = 0; i < targets.size(); ++i) {
        if (zone_of(targets[i]) == &zone) look_up_target(zone, i);
      }
    });
  }
  adding->got_one();
}

void Responder::tell_failure(const Name& name, const CallError& error) {
  ++untold_;
  if (clock_.now() < next_telling_) return;
  next_telling_ = clock_.now() + kTellingPause;
  log::warning("dns", "cannot look up a DNS name in the cell",
               {{"name", name.text()},
                {"reason", fmt::format("{} {}", to_string(error.code), error.message)},
                {"failures", std::exchange(untold_, 0)}});
}

}  // namespace conclave::frontend::dns
