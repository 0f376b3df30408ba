#include "services/relay/core/connection.h"

#include <algorithm>
#include <utility>

#include "wire/etcd/relay.h"

namespace conclave::relay {
namespace {

constexpr char kTlsHandshake = '\x16';

void set_paused(env::Stream& stream, bool wanted, bool* paused) {
  if (std::exchange(*paused, wanted) == wanted) return;
  wanted ? stream.pause_reading() : stream.resume_reading();
}

}  // namespace

Connection::Connection(Surroundings surroundings, std::unique_ptr<env::Stream> client, env::Address local,
                       std::function<void()> closed)
    : around_(surroundings),
      local_(std::move(local)),
      closed_(std::move(closed)),
      began_(surroundings.clock.now()),
      client_(std::move(client)) {
  client_->set_handler(&client_side_);
}

Connection::~Connection() {
  around_.executor.cancel(look_);
}

void Connection::from_client(BytesView bytes) {
  if (state_ == State::closing) return;
  if (state_ != State::open) {
    first_bytes_ += bytes;
    if (state_ == State::greeting) on_first_bytes();
    return;
  }
  if (!session_) {
    server_->write(Bytes(bytes));
  } else if (const auto taken = session_->from_client(bytes, around_.clock.now()); !taken) {
    return refuse(taken.error().message);
  }
  pump();
}

void Connection::on_first_bytes() {
  for (const std::string_view preface : {api::kHttp2Preface, api::kProxyPreface}) {
    if (first_bytes_.size() < preface.size() && preface.starts_with(first_bytes_)) return;
  }
  if (first_bytes_.starts_with(kTlsHandshake)) return refuse("the client uses TLS, but --listen-cert is not set");
  // Otherwise a relay that is its own server would connect to itself without end.
  if (first_bytes_.starts_with(api::kProxyPreface))
    return refuse(
        "`conclave etcd grpc` does not accept connections forwarded by another `conclave etcd grpc` process or by a "
        "proxy");
  state_ = State::connecting;
  client_->keep();
  set_paused(*client_, true, &client_side_.paused);
  around_.host.connect_to_server(
      alive_.guard([this](Result<std::unique_ptr<env::Stream>> stream) { on_connected(std::move(stream)); }));
}

// Without a server the client gets no answer at all: only a failed connection makes every client try another endpoint.
void Connection::on_connected(Result<std::unique_ptr<env::Stream>> stream) {
  if (state_ != State::connecting) return;
  if (!stream) {
    around_.host.note_server_trouble(stream.error());
    return close();
  }
  state_ = State::open;
  server_ = *std::move(stream);
  server_->set_handler(&server_side_);
  Bytes greeting = api::proxy_line(client_->peer(), local_);
  if (first_bytes_.starts_with(api::kHttp2Preface)) {
    session_.emplace(around_.limits, around_.clock.now());
    greeting += api::kRelayPreface;
  }
  server_->write(std::move(greeting));
  from_client(std::exchange(first_bytes_, {}));
  if (state_ == State::open && client_side_.has_ended) session_ ? close() : server_->end_data();
}

bool Connection::on_client_end() {
  client_side_.has_ended = true;
  if (state_ == State::connecting) return true;
  if (state_ != State::open || session_) return false;
  server_->end_data();
  pump();
  return true;
}

void Connection::from_server(BytesView bytes) {
  if (state_ != State::open) return;
  if (!session_) {
    client_->write(Bytes(bytes));
  } else if (const auto taken = session_->from_server(bytes, around_.clock.now()); !taken) {
    server_side_.has_spoken = false;
    return on_server_closed(taken.error());
  }
  if (!std::exchange(server_side_.has_spoken, true)) around_.host.note_server_answers();
  pump();
}

void Connection::on_server_closed(const Error& reason) {
  if (state_ != State::open) return;
  const bool is_usual = !session_ && (server_side_.has_spoken || client_side_.has_ended);
  if (!is_usual) {
    const char* const hint =
        server_side_.has_spoken
            ? ""
            : "; check that --server uses the replica's etcd.port, and set --tls-ca if etcd.tls is on";
    around_.host.note_server_trouble({reason.kind, reason.message + hint});
  }
  if (session_) {
    session_->abort({api::StatusCode::unavailable,
                     "conclave: the connection to the server is lost; a write may have been applied"});
    client_->write(session_->take_for_client(SIZE_MAX));
  }
  close();
}

void Connection::pump(Duration next_look) {
  if (state_ != State::open) return;
  const size_t congested = around_.limits.congested_bytes;
  if (session_) {
    const size_t unsent = client_->unsent_bytes();
    if (unsent < congested) client_->write(session_->take_for_client(congested - unsent));
    server_->write(session_->take_for_server());
    if (session_->is_over()) return close();
  }
  const bool client_is_full = client_->unsent_bytes() >= congested;
  const bool server_is_full = server_->unsent_bytes() >= congested;
  set_paused(*client_, server_is_full, &client_side_.paused);
  // A paused stream whose two directions have both ended closes, and what it has not read is lost.
  const bool may_pause_server = !client_side_.has_ended;
  set_paused(*server_, may_pause_server && (client_is_full || (session_ && session_->is_blocked())),
             &server_side_.paused);
  if (look_ != 0 || (!client_is_full && !server_is_full)) return;
  const size_t before = client_->unsent_bytes() + server_->unsent_bytes();
  look_ = around_.executor.schedule(next_look, [this, next_look, before] {
    look_ = 0;
    if (state_ != State::open) return;
    const bool has_moved = client_->unsent_bytes() + server_->unsent_bytes() != before;
    pump(has_moved ? kFirstLook : std::min(next_look + next_look, kLongestLook));
  });
}

void Connection::stop() {
  if (state_ != State::open) return close();
  if (session_) {
    session_->drain(status_of(api::Trouble::stopped));
    return pump();
  }
  on_client_end();  // the server answers what it has got, and closes
}

void Connection::refuse(std::string_view reason) {
  around_.host.note_client_trouble(client_->peer(), reason);
  close();
}

void Connection::close() {
  if (std::exchange(state_, State::closing) == State::closing) return;
  server_.reset();
  client_->close_after_writes();
}

bool Connection::on_tick(Instant now) {
  if (state_ == State::open && session_) {
    session_->on_tick(now);
    pump();
  }
  return state_ != State::greeting || now - began_ < around_.limits.patience;
}

size_t Connection::buffered_bytes() const {
  return client_->unsent_bytes() + (server_ ? server_->unsent_bytes() : 0) + (session_ ? session_->held_bytes() : 0);
}

}  // namespace conclave::relay
