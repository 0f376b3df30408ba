#include "server/cell/replica_view.h"

#include <nlohmann/json.hpp>

#include "base/server_number.h"
#include "base/version/version.h"
#include "server/past/json_member.h"

namespace conclave::server {
namespace {

using OrderedJson = nlohmann::ordered_json;

constexpr double kUsOfMs = 1000;

Quantiles quantiles(const TimeSummary& times) {
  if (times.p50 < Duration{0}) return {};
  return {.p50_ms = static_cast<double>(times.p50.us) / kUsOfMs, .p99_ms = static_cast<double>(times.p99.us) / kUsOfMs};
}

Quantiles read_quantiles(const OrderedJson& json, const char* name) {
  const auto found = json.find(name);
  if (found == json.end() || !found->is_object()) return {};
  return {.p50_ms = member_or(*found, "p50", -1.0), .p99_ms = member_or(*found, "p99", -1.0)};
}

std::string part_of(const replica::Status& status, std::string_view role) {
  switch (status.standing) {
    case replica::Standing::master:
      return "master";
    case replica::Standing::follower:
      return "follower";
    case replica::Standing::observer:
      return "observer";
    case replica::Standing::seeking:
      return role == "synchronising" ? "synchronising" : "candidate";
  }
  return "candidate";
}

}  // namespace

ReplicaView view_of(const Figures& figures, std::string_view role) {
  const replica::Status& status = figures.replica;
  ReplicaView view{.id = name_of(status.self),
                   .part = part_of(status, role),
                   .ballot = status.ballot,
                   .master = status.master == ReplicaId() ? "" : name_of(status.master),
                   .waits_for = status.waits_for,
                   .applied = status.applied.value,
                   .last = status.last.value,
                   .sync = quantiles(status.syncs),
                   .read = quantiles(figures.reads),
                   .write = quantiles(figures.updates),
                   .connections = figures.connections,
                   .build = build_name(),
                   .reads = figures.reads.count,
                   .lease_valid = status.lease_valid,
                   .followers = {},
                   .memory_warning = tree_limit_warning(figures.status.memory),
                   .lock_connections = figures.of_part("lock_connections"),
                   .etcd_connections = figures.of_part("etcd_connections")};
  if (status.standing != replica::Standing::master) return view;
  for (const replica::PeerStatus& peer : status.peers) {
    if (peer.id == status.self) continue;
    view.followers.push_back({.id = name_of(peer.id),
                              .in_step = peer.synced,
                              .match = peer.match.value,
                              .heard_ms = peer.since_heard < Duration{0} ? -1 : peer.since_heard.ms()});
  }
  return view;
}

OrderedJson to_json(const Quantiles& times) {
  return times.p50_ms < 0 ? OrderedJson() : OrderedJson{{"p50", times.p50_ms}, {"p99", times.p99_ms}};
}

OrderedJson to_json(const ReplicaView& view) {
  OrderedJson followers = OrderedJson::array();
  for (const ReplicaView::Follower& follower : view.followers) {
    followers.push_back({{"id", follower.id},
                         {"in_step", follower.in_step},
                         {"match", follower.match},
                         {"heard_ms", follower.heard_ms}});
  }
  return {{"id", view.id},
          {"part", view.part},
          {"ballot", view.ballot},
          {"master", view.master},
          {"waits_for", view.waits_for},
          {"applied", view.applied},
          {"last", view.last},
          {"sync_ms", to_json(view.sync)},
          {"read_ms", to_json(view.read)},
          {"write_ms", to_json(view.write)},
          {"connections", view.connections},
          {"build", view.build},
          {"reads", view.reads},
          {"lease_valid", view.lease_valid},
          {"followers", std::move(followers)},
          {"memory_warning", view.memory_warning},
          {"lock_connections", view.lock_connections},
          {"etcd_connections", view.etcd_connections}};
}

ReplicaView read_view(const OrderedJson& json) {
  const auto text = [&](const char* name) { return member_or(json, name, std::string()); };
  const auto count = [&](const char* name) { return member_or(json, name, uint64_t{0}); };
  ReplicaView view{.id = text("id"),
                   .part = text("part"),
                   .ballot = text("ballot"),
                   .master = text("master"),
                   .waits_for = text("waits_for"),
                   .applied = count("applied"),
                   .last = count("last"),
                   .sync = read_quantiles(json, "sync_ms"),
                   .read = read_quantiles(json, "read_ms"),
                   .write = read_quantiles(json, "write_ms"),
                   .connections = count("connections"),
                   .build = text("build"),
                   .reads = count("reads"),
                   .lease_valid = member_or(json, "lease_valid", false),
                   .followers = {},
                   .memory_warning = text("memory_warning"),
                   .lock_connections = count("lock_connections"),
                   .etcd_connections = count("etcd_connections")};
  const auto followers = json.find("followers");
  if (followers == json.end()) return view;
  for (const OrderedJson& follower : *followers) {
    if (!follower.is_object()) continue;
    view.followers.push_back({.id = member_or(follower, "id", std::string()),
                              .in_step = member_or(follower, "in_step", false),
                              .match = member_or(follower, "match", uint64_t{0}),
                              .heard_ms = member_or(follower, "heard_ms", int64_t{-1})});
  }
  return view;
}

}  // namespace conclave::server
