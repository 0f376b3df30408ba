#include "frontend/dns/server.h"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "base/log.h"

namespace conclave::frontend::dns {
namespace {

using conclave::chubby::SessionEvent;

}  // namespace

Result<std::unique_ptr<Server>> Server::start(const Outside& outside, ServerOptions options) {
  std::unique_ptr<Server> server(new Server(outside, std::move(options)));
  auto responder = Responder::create(outside, server->options_.responder);
  if (!responder) return std::unexpected(std::move(responder.error()));
  server->responder_ = *std::move(responder);
  for (const env::Address& address : server->options_.listen) {
    if (auto listening = server->listen(address); !listening) return std::unexpected(std::move(listening.error()));
  }
  outside.service.on_session([raw = server.get(), alive = std::weak_ptr(server->alive_)](SessionEvent event) {
    if (!alive.expired()) raw->on_session(event);
  });
  return server;
}

Server::~Server() {
  outside_.executor.cancel(timer_);
}

Result<> Server::listen(const env::Address& address) {
  const size_t index = endpoints_.size();
  auto listener =
      outside_.network.listen(address, [this](std::unique_ptr<env::Stream> stream) { accept(std::move(stream)); });
  if (!listener) return std::unexpected(std::move(listener.error()));
  const env::Address same{.host = address.host, .port = (*listener)->local().port};
  const auto receive = [this, index](const env::Address& from, BytesView message) {
    on_datagram(index, from, message);
  };
  auto datagrams =
      options_.open_udp ? options_.open_udp(same, receive) : outside_.network.open_datagrams(same, receive);
  if (!datagrams) return std::unexpected(std::move(datagrams.error()));
  endpoints_.push_back({.datagrams = *std::move(datagrams), .listener = *std::move(listener)});
  return {};
}

std::vector<env::Address> Server::addresses() const {
  std::vector<env::Address> out;
  for (const Endpoint& endpoint : endpoints_) out.push_back(endpoint.datagrams->local());
  return out;
}

// --- in

void Server::on_datagram(size_t endpoint, const env::Address& from, BytesView message) {
  if (stopped_) return;
  ++figures_.udp_queries;
  const auto reply = [this, endpoint, from](const Bytes& answer) {
    const auto sent = endpoints_[endpoint].datagrams->send(from, answer);
    if (!sent) log::debug("dns", "cannot send a response", {{"to", to_string(from)}, {"reason", sent.error().message}});
  };
  take(message, {.udp = UdpBudget::source_of(from.host, message.size()), .reply = reply});
}

void Server::accept(std::unique_ptr<env::Stream> stream) {
  if (stopped_) return;
  if (connections_.size() >= options_.connections_max && !close_idle_connection()) {
    ++figures_.connections_refused;
    return;
  }
  ++figures_.connections;
  const uint64_t number = ++last_connection_;
  connections_[number] = std::make_unique<TcpConnection>(static_cast<TcpHost&>(*this), number, std::move(stream),
                                                         outside_.clock, outside_.executor, options_.connection_idle);
}

// Resolvers keep their connections after a truncated answer, and would lock others out (RFC 7766 6.2.3).
bool Server::close_idle_connection() {
  std::optional<std::pair<Instant, uint64_t>> oldest;
  for (const auto& [number, connection] : connections_) {
    const auto since = connection->idle_since();
    if (since && (!oldest || *since < oldest->first)) oldest = {*since, number};
  }
  if (oldest) connections_.erase(oldest->second);
  return oldest.has_value();
}

void Server::on_message(uint64_t connection, BytesView message) {
  ++figures_.tcp_queries;
  const auto reply = [this, connection](Bytes answer) {
    const auto at = connections_.find(connection);
    if (at != connections_.end()) at->second->answer(std::move(answer));
  };
  if (!take(message, {.udp = std::nullopt, .reply = reply})) connections_.at(connection)->abandon();
}

bool Server::take(BytesView message, Client client) {
  auto read = read_query(message);
  if (std::holds_alternative<Dropped>(read)) {
    ++figures_.dropped;
    return false;
  }
  if (const auto* refused = std::get_if<Refused>(&read)) {
    send(refused->query, {.rcode = refused->rcode}, client);
    return true;
  }
  look_up(std::get<Query>(std::move(read)), std::move(client));
  return true;
}

void Server::look_up(Query query, Client client) {
  if (look_ups_ >= options_.queries_max) {
    ++figures_.overloaded;
    return send(query, {.rcode = Rcode::server_failure}, client);
  }
  ++look_ups_;
  const uint64_t number = ++last_query_;
  const Question question = *query.question;
  const size_t limit = bytes_max(query, client);
  pending_.emplace(number, Pending{.query = std::move(query),
                                   .client = std::move(client),
                                   .deadline = outside_.clock.now() + options_.patience});
  arm_timer();
  responder_->respond(question, limit, [this, number](Answer found) {
    --look_ups_;
    answer(number, std::move(found));
  });
}

// --- out

void Server::answer(uint64_t number, Answer answer) {
  auto taken = pending_.extract(number);
  if (taken.empty()) return;  // it came too late
  Pending& pending = taken.mapped();
  send(pending.query, answer, pending.client, outside_.clock.now() - (pending.deadline - options_.patience));
  finish_if_idle();
}

size_t Server::bytes_max(const Query& query, const Client& client) {
  if (!client.udp) return kMessageBytesMax;
  return std::min(
      {buffer_bytes(query), options_.datagram_bytes_max, budget_.allowance(*client.udp, outside_.clock.now())});
}

void Server::send(const Query& query, const Answer& answer, Client& client, Duration waited) {
  const size_t limit = bytes_max(query, client);
  // A client cannot do better than TCP, and nginx discards an answer over TCP that has the flag TC.
  Written written = write_answer(query, answer, limit, client.udp ? subset_for(query) : Subset::unmarked);
  Rcode rcode = answer.rcode;
  if (client.udp) {
    budget_.charge(*client.udp, written.message.size());
    if (written.truncated) ++figures_.truncated;
    if (written.truncated && limit < std::min(buffer_bytes(query), options_.datagram_bytes_max))
      ++figures_.rate_limited;
  } else if (written.truncated) {
    ++figures_.too_large;
    if (written.records == 0) {
      rcode = Rcode::server_failure;
      written = write_answer(query, {.rcode = rcode}, limit);
    }
  }
  count(query, rcode, waited);
  client.reply(std::move(written.message));
}

metrics::CallTable Server::new_call_table() {
  static const metrics::Labels methods("method", {{Type::a, "A"},
                                                  {Type::aaaa, "AAAA"},
                                                  {Type::srv, "SRV"},
                                                  {Type::txt, "TXT"},
                                                  {Type::ns, "NS"},
                                                  {Type::soa, "SOA"},
                                                  {Type::any, "ANY"}});
  static const metrics::Labels results("code", {{Rcode::no_error, "NOERROR"},
                                                {Rcode::format_error, "FORMERR"},
                                                {Rcode::server_failure, "SERVFAIL"},
                                                {Rcode::no_such_name, "NXDOMAIN"},
                                                {Rcode::not_implemented, "NOTIMP"},
                                                {Rcode::refused, "REFUSED"},
                                                {Rcode::bad_version, "BADVERS"}});
  return {methods, results};
}

void Server::count(const Query& query, Rcode rcode, Duration waited) {
  calls_.record(query.question ? static_cast<int>(query.question->type) : 0, rcode, waited);
  switch (rcode) {
    case Rcode::no_error:
      ++figures_.answered;
      return;
    case Rcode::format_error:
      ++figures_.malformed;
      return;
    case Rcode::server_failure:
      ++figures_.failed;
      return;
    case Rcode::no_such_name:
      ++figures_.no_such_name;
      return;
    case Rcode::not_implemented:
    case Rcode::refused:
    case Rcode::bad_version:
      ++figures_.refused;
      return;
  }
}

void Server::arm_timer() {
  if (timer_ != 0 || pending_.empty()) return;
  const Duration left = pending_.begin()->second.deadline - outside_.clock.now();
  timer_ = outside_.executor.schedule(std::max(left, Duration()), [this] { on_timer(); });
}

void Server::on_timer() {
  timer_ = 0;
  const Instant now = outside_.clock.now();
  while (!pending_.empty() && pending_.begin()->second.deadline <= now) {
    ++figures_.timed_out;
    answer(pending_.begin()->first, {.rcode = Rcode::server_failure});
  }
  arm_timer();
}

// --- the session, and the end

void Server::on_session(SessionEvent event) {
  switch (event) {
    case SessionEvent::jeopardy:
      return log::warning("dns", "the cell is not responding: DNS queries wait and then fail with SERVFAIL",
                          {{"patience_ms", options_.patience.ms()}});
    case SessionEvent::safe:
      return log::info("dns", "the cell is responding again");
    case SessionEvent::expired:
      log::error("dns", "the DNS server's session has expired: the next query opens a new session with the cell");
      return outside_.service.restart();
  }
}

void Server::stop(Task done) {
  stopped_ = std::move(done);
  for (Endpoint& endpoint : endpoints_) endpoint.listener.reset();
  for (auto& [number, connection] : connections_) connection->finish();
  finish_if_idle();
}

void Server::finish_if_idle() {
  if (!stopped_ || !pending_.empty()) return;
  // Behind what was written in this turn.
  outside_.executor.post(std::exchange(stopped_, [] {}));
}

}  // namespace conclave::frontend::dns
