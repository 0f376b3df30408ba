#include "server/http/listings.h"

#include <fmt/format.h>
#include <nlohmann/json.hpp>
#include <utility>

namespace conclave::server {
namespace {

namespace zookeeper = frontend::zookeeper;
using OrderedJson = nlohmann::ordered_json;

constexpr size_t kPieceBytes = 64 << 10;

std::string text_of(const OrderedJson& json) {
  return json.dump(-1, ' ', /*ensure_ascii=*/false, OrderedJson::error_handler_t::replace);
}

std::string key_of(SessionId session) {
  return fmt::format("\"{}\"", session.value);
}

// Writes the items of an array or the members of an object, one on each line.
class Items {
 public:
  void add(std::string_view item, Bytes* out) {
    out->append(std::exchange(has_any_, true) ? ",\n    " : "\n    ").append(item);
  }

 private:
  bool has_any_ = false;
};

// Writes the members of an object whose values are arrays. The items of each array come in a row.
class Groups {
 public:
  void add(const std::string& key, std::string_view item, Bytes* out) {
    if (key == key_) {
      out->append(", ").append(item);
      return;
    }
    end(out);
    key_ = key;
    members_.add(fmt::format("{}: [{}", key, item), out);
  }
  // Returns false, as the last call of Listing::Rows does.
  bool end(Bytes* out) const { return out->append(key_.empty() ? "" : "]"), false; }

 private:
  Items members_;
  std::string key_;
};

void add_member(std::string_view name, std::string_view brackets, Listings::Listing::Rows rows, Listings::Listing* to) {
  to->add_text(fmt::format("\n  \"{}\": {}", name, brackets.front()));
  to->add_rows(std::move(rows));
  to->add_text(fmt::format("\n  {},", brackets.back()));
}

OrderedJson connection_json(const zookeeper::Connection& connection, bool brief) {
  const zookeeper::ConnectionStatistics& s = connection.statistics();
  OrderedJson row{{"remote_socket_address", env::to_string(connection.peer())},
                  {"interest_ops", 1},
                  {"outstanding_requests", connection.outstanding()},
                  {"packets_received", s.received},
                  {"packets_sent", s.sent}};
  if (brief) return row;
  row["session_id"] = connection.session().value;
  row["last_operation"] = s.last_operation;
  row["established"] = s.established_ms;
  row["session_timeout"] = connection.timeout_ms();
  row["last_cxid"] = s.last_xid;
  row["last_zxid"] = s.last_zxid;
  row["last_response_time"] = s.last_response_ms;
  row["last_latency"] = s.last_latency_ms;
  row["min_latency"] = s.latencies.min_ms;
  row["avg_latency"] = static_cast<int64_t>(s.latencies.average_ms());
  row["max_latency"] = s.latencies.max_ms;
  return row;
}

}  // namespace

void Listings::add_connections(bool brief, Listing* to) const {
  for (const bool encrypted : {false, true}) {
    auto rows = [this, brief, encrypted, number = zookeeper::WatcherId(0), items = Items()](Bytes* out) mutable {
      const zookeeper::Connection* const next = next_connection(clients_.connections(), &number);
      if (next != nullptr && next->is_encrypted() == encrypted) items.add(text_of(connection_json(*next, brief)), out);
      return next != nullptr;
    };
    add_member(encrypted ? "secure_connections" : "connections", "[]", std::move(rows), to);
  }
}

void Listings::add_sessions(Listing* to) const {
  auto timeouts = [this, last = std::optional<SessionId>(), items = Items()](Bytes* out) mutable {
    const auto next = replica_.state().sessions_after(last, 1);
    if (next.empty()) return false;
    last = next.front().id;
    items.add(fmt::format("{}: {}", key_of(*last), next.front().timeout_ms), out);
    return true;
  };
  add_member("session_id_to_timeout", "{}", std::move(timeouts), to);
  auto ephemerals = [this, at = zookeeper::EphemeralPosition(), groups = Groups()](Bytes* out) mutable {
    if (!at.advance(replica_.state())) return groups.end(out);
    if (!at.path.empty()) groups.add(key_of(*at.session), text_of(at.path), out);
    return true;
  };
  add_member("session_id_to_ephemeral_paths", "{}", std::move(ephemerals), to);
}

void Listings::add_watches(bool by_path, Listing* to) const {
  auto rows = [this, by_path, at = zookeeper::WatchManager::Watch(), groups = Groups()](Bytes* out) mutable {
    const zookeeper::WatchManager& watches = clients_.watches();
    if (!(by_path ? watches.next_by_path(&at) : watches.next_by_watcher(&at))) return groups.end(out);
    const zookeeper::Connection* const connection = find_watcher(clients_.connections(), at.watcher);
    if (connection == nullptr) return true;
    if (by_path) {
      groups.add(text_of(at.path), std::to_string(connection->session().value), out);
    } else {
      groups.add(key_of(connection->session()), text_of(at.path), out);
    }
    return true;
  };
  add_member(by_path ? "path_to_session_ids" : "session_id_to_watched_paths", "{}", std::move(rows), to);
}

std::optional<std::string> Listings::next_piece(const std::shared_ptr<Listing>& listing) {
  Bytes piece;
  for (bool has_more = true; has_more && piece.size() < kPieceBytes;) {
    const auto slice = asking_.ask<std::pair<Bytes, bool>>([&loop = loop_, listing](const auto& answer) {
      const env::Activity activity(loop, "building the response to an HTTP admin command");
      Bytes text;
      // The estimates are for plain text, and JSON takes longer.
      constexpr int64_t kJsonFactor = 3, kGranted = env::Jobs::kSlice.us * 1000 / kJsonFactor;
      Budget budget(kGranted);
      const bool is_unfinished = listing->write(kPieceBytes, budget, &text) == Listing::Left::some;
      loop.jobs().charge(static_cast<size_t>(kJsonFactor * (kGranted - budget.left())));
      answer({std::move(text), is_unfinished});
    });
    if (!slice) return std::nullopt;
    piece += slice->first;
    has_more = slice->second;
  }
  return piece;
}

bool Listings::send(std::shared_ptr<Listing> listing, HttpAnswer* answer) {
  auto first = next_piece(listing);
  if (!first) return false;
  answer->body = *std::move(first);
  if (answer->body.size() >= kPieceBytes) {
    answer->rest = [this, listing = std::move(listing)] { return next_piece(listing); };
  }
  return true;
}

}  // namespace conclave::server
