#include "security/tls/stream.h"

#include <algorithm>
#include <array>
#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <utility>

#include "security/tls/host_check.h"
#include "security/tls/words.h"
#include "security/tls/x500_name.h"

namespace conclave::tls {
namespace {

constexpr char kHandshakeRecord = 0x16;  // the first byte of whoever speaks TLS
constexpr size_t kReadBytes = 64 << 10;

bool is_literal(const std::string& host) {
  const std::unique_ptr<ASN1_OCTET_STRING, Free<ASN1_OCTET_STRING_free>> address(a2i_IPADDRESS(host.c_str()));
  ERR_clear_error();
  return address != nullptr;
}

}  // namespace

TlsStream::TlsStream(const env::Clock& clock, env::Executor& executor, std::unique_ptr<env::Stream> under, Side side,
                     Terms terms)
    : clock_(clock),
      executor_(executor),
      under_(std::move(under)),
      side_(side),
      terms_(std::move(terms)),
      peer_(under_->peer()) {}

TlsStream::~TlsStream() {
  executor_.cancel(timer_);
}

// --- OpenSSL's side

const BIO_METHOD* TlsStream::wire_method() {
  static const BIO_METHOD* const method = [] {
    BIO_METHOD* made = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "wire");
    BIO_meth_set_read_ex(made, [](BIO* bio, char* into, size_t size, size_t* read) {
      Wire& wire = *static_cast<Wire*>(BIO_get_data(bio));
      *read = std::min(size, wire.in.size());
      std::copy_n(wire.in.data(), *read, into);
      wire.in.remove_prefix(*read);
      BIO_clear_retry_flags(bio);
      if (*read == 0) BIO_set_retry_read(bio);
      return *read > 0 ? 1 : 0;
    });
    BIO_meth_set_write_ex(made, [](BIO* bio, const char* bytes, size_t size, size_t* written) {
      static_cast<Wire*>(BIO_get_data(bio))->out.append(bytes, size);
      *written = size;
      return 1;
    });
    BIO_meth_set_ctrl(made, [](BIO*, int command, long, void*) { return command == BIO_CTRL_FLUSH ? 1L : 0L; });
    return made;
  }();
  return method;
}

// Says in our words what OpenSSL finds wrong, and leaves the verdict to it.
int TlsStream::on_verified(int good, X509_STORE_CTX* check) {
  if (good == 1) return good;
  // A certificate that is trusted by itself needs no revocation list.
  const int error = X509_STORE_CTX_get_error(check);
  const bool no_list = error == X509_V_ERR_UNABLE_TO_GET_CRL || error == X509_V_ERR_UNABLE_TO_GET_CRL_ISSUER;
  if (no_list && X509_STORE_CTX_get_error_depth(check) == sk_X509_num(X509_STORE_CTX_get0_chain(check)) - 1) {
    X509_STORE_CTX_set_error(check, X509_V_OK);
    return 1;
  }
  auto* const ssl = static_cast<SSL*>(X509_STORE_CTX_get_ex_data(check, SSL_get_ex_data_X509_STORE_CTX_idx()));
  auto& stream = *static_cast<TlsStream*>(SSL_get_app_data(ssl));
  if (error == X509_V_ERR_IP_ADDRESS_MISMATCH && is_for(X509_STORE_CTX_get0_cert(check), stream.terms_.host)) {
    X509_STORE_CTX_set_error(check, X509_V_OK);
    return 1;
  }
  stream.untrusted_ = why_untrusted(check, stream.terms_.context->authorities_name(), stream.terms_.host);
  return good;
}

bool TlsStream::begin() {
  state_ = State::handshake;
  ssl_.reset(SSL_new(terms_.context->get()));
  BIO* const bio = BIO_new(wire_method());
  if (ssl_ == nullptr || bio == nullptr) {
    BIO_free(bio);
    return refuse(ErrorKind::unavailable, "OpenSSL: " + words_of(ERR_get_error())), false;
  }
  BIO_set_data(bio, &wire_);
  BIO_set_init(bio, 1);
  SSL_set_bio(ssl_.get(), bio, bio);
  SSL_set_app_data(ssl_.get(), this);
  X509_VERIFY_PARAM* const check = SSL_get0_param(ssl_.get());
  X509_VERIFY_PARAM_set_time(check, static_cast<time_t>(clock_.wall_ms() / 1'000));
  const bool from_its_host = side_ == Side::accept && terms_.context->client_addresses();
  if (from_its_host) terms_.host = peer_.host.substr(0, peer_.host.find('%'));
  const bool is_address = is_literal(terms_.host);
  if (from_its_host || side_ == Side::connect) {
    if (is_address) {
      X509_VERIFY_PARAM_set1_ip_asc(check, terms_.host.c_str());
    } else if (!terms_.host.empty()) {
      SSL_set1_host(ssl_.get(), terms_.host.c_str());
    }
  }
  if (side_ == Side::accept) {
    const ClientCertificates wanted = terms_.context->client_certificates();
    SSL_set_verify(ssl_.get(),
                   wanted == ClientCertificates::none   ? SSL_VERIFY_NONE
                   : wanted == ClientCertificates::want ? SSL_VERIFY_PEER
                                                        : SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT,
                   on_verified);
    SSL_set_accept_state(ssl_.get());
    return true;
  }
  SSL_set_verify(ssl_.get(), SSL_VERIFY_PEER, on_verified);
  if (!is_address && !terms_.host.empty()) SSL_set_tlsext_host_name(ssl_.get(), terms_.host.c_str());
  SSL_set_connect_state(ssl_.get());
  return true;
}

void TlsStream::shake_hands() {
  const size_t before = wire_.in.size();
  const Instant begun = clock_.now();
  ERR_clear_error();
  const int done = SSL_do_handshake(ssl_.get());
  const int outcome = SSL_get_error(ssl_.get(), done);
  const unsigned long error = ERR_peek_error();
  handshake_bytes_ += before - wire_.in.size();
  if (terms_.turnstile != nullptr) {
    const Duration took = std::min(clock_.now() - begun, Turnstile::kStepMax);
    handshake_took_ = handshake_took_ + took;
    terms_.turnstile->spend(took);
    if (done == 1) terms_.turnstile->give_back(handshake_took_);
  }
  send(0);
  if (done == 1) return opened();
  if (outcome != SSL_ERROR_WANT_READ) {
    return refuse(ErrorKind::closed, untrusted_.empty() ? why_failed(error) : untrusted_);
  }
  if (handshake_bytes_ > kHandshakeBytesMax) {
    refuse(ErrorKind::limit, fmt::format("received {} bytes without completing the handshake", handshake_bytes_));
  }
}

void TlsStream::opened() {
  state_ = State::open;
  executor_.cancel(std::exchange(timer_, 0));
  if (!waiting_.empty()) encrypt(std::exchange(waiting_, {}));
  if (closing_ || data_ended_) say_farewell();
  if (closing_) {
    under_->close_after_writes();
  } else if (data_ended_) {
    under_->end_data();
  }
  if (paused_) under_->pause_reading();
}

// Gives on what OpenSSL has written: `plain` bytes of ours are in it.
void TlsStream::send(size_t plain) {
  if (wire_.out.empty()) return;
  const size_t size = wire_.out.size();
  under_->write(std::exchange(wire_.out, {}));
  unsent_.wrote(plain, size, under_->unsent_bytes());
}

void TlsStream::encrypt(BytesView bytes) {
  size_t written = 0;
  ERR_clear_error();
  wire_.out.reserve(bytes.size() + 64 + bytes.size() / 256);
  const bool taken = SSL_write_ex(ssl_.get(), bytes.data(), bytes.size(), &written) == 1;
  const unsigned long error = ERR_peek_error();
  send(bytes.size());
  if (!taken) refuse(ErrorKind::io, "cannot encrypt: " + words_of(error));
}

void TlsStream::say_farewell() {
  ERR_clear_error();
  SSL_shutdown(ssl_.get());
  send(0);
}

// --- the stream below speaks

void TlsStream::on_data(BytesView bytes) {
  if (state_ == State::fresh && held_.empty() && bytes.front() != kHandshakeRecord) {
    if (!terms_.plain_too) return refuse(ErrorKind::closed, "the other side does not speak TLS on this port");
    state_ = State::plain;
    executor_.cancel(std::exchange(timer_, 0));
    if (!waiting_.empty()) under_->write(std::exchange(waiting_, {}));
    if (closing_) return under_->close_after_writes();
    if (data_ended_) under_->end_data();
    if (paused_) under_->pause_reading();
  }
  if (state_ == State::plain) return handler_->on_data(bytes);
  const bool shakes_hands = state_ == State::fresh || state_ == State::handshake;
  const bool must_wait = !held_.empty() || (shakes_hands && terms_.turnstile && !terms_.turnstile->enter());
  return must_wait ? wait_for_turn(bytes) : take(bytes);
}

void TlsStream::wait_for_turn(BytesView bytes) {
  const bool waits = !held_.empty();
  held_ += bytes;
  if (waits) return;
  under_->pause_reading();
  terms_.turnstile->wait(alive_.guard([this] {
    if (state_ != State::fresh && state_ != State::handshake) return;
    under_->resume_reading();
    take(std::exchange(held_, {}));
  }),
                         /*begun=*/state_ == State::handshake);
}

// May destroy *this.
void TlsStream::take(BytesView bytes) {
  if (state_ == State::fresh && !begin()) return;
  wire_.in = bytes;
  if (state_ == State::handshake) shake_hands();
  if (state_ == State::open) return read_all();
  wire_.in = {};
}

// May destroy *this.
void TlsStream::read_all() {
  const auto alive = alive_.watch();
  std::array<char, kReadBytes> plain;
  while (state_ == State::open) {
    size_t filled = 0, got = 0;
    ERR_clear_error();
    while (filled < plain.size() && SSL_read_ex(ssl_.get(), plain.data() + filled, plain.size() - filled, &got) == 1) {
      filled += got;
    }
    const bool more = filled == plain.size();
    const int outcome = more ? SSL_ERROR_NONE : SSL_get_error(ssl_.get(), 0);
    const unsigned long error = ERR_peek_error();
    send(0);
    if (filled > 0 && !closing_) {
      handler_->on_data(BytesView(plain.data(), filled));
      if (alive.expired()) return;
    }
    if (more) continue;
    if (outcome == SSL_ERROR_ZERO_RETURN) return on_farewell();
    if (outcome != SSL_ERROR_WANT_READ) refuse(ErrorKind::closed, why_failed(error));
    break;
  }
  wire_.in = {};
}

// May destroy *this.
void TlsStream::on_farewell() {
  wire_.in = {};
  if (closing_ || std::exchange(farewell_heard_, true)) return;
  const auto alive = alive_.watch();
  const bool answer_due = handler_->on_data_end();
  if (alive.expired() || closing_ || answer_due) return;
  close(Error{ErrorKind::closed, "closed by the other side"});
}

bool TlsStream::on_data_end() {
  if (state_ == State::plain) return handler_->on_data_end();
  if (state_ == State::handshake && !reason_) {
    refuse(ErrorKind::closed, "the other side disconnected before the handshake was complete");
  }
  if (state_ == State::open && terms_.reports_bare_close && !farewell_heard_) return handler_->on_data_end();
  return farewell_heard_;
}

// May destroy *this.
void TlsStream::on_closed(const Error& reason) {
  close(reason_ ? Error(*reason_) : reason);
}

// --- the end

// The other side gets what OpenSSL has written, an alert as a rule, before the connection closes.
void TlsStream::refuse(ErrorKind kind, std::string reason) {
  const bool in_handshake = state_ != State::open;
  state_ = State::refused;
  executor_.cancel(std::exchange(timer_, 0));
  reason_ = Error{kind, (in_handshake ? "TLS handshake: " : "TLS: ") + std::move(reason)};
  Bytes().swap(waiting_);
  under_->close_after_writes();
  if (in_handshake && terms_.on_refused) terms_.on_refused(peer_, *reason_);
}

// May destroy *this.
void TlsStream::close(const Error& reason) {
  if (state_ == State::closed) return;
  state_ = State::closed;
  executor_.cancel(std::exchange(timer_, 0));
  under_.reset();
  handler_->on_closed(reason);
}

// --- our user speaks

void TlsStream::set_handler(env::StreamHandler* handler) {
  const bool first = handler_ == nullptr && state_ == State::fresh && timer_ == 0;
  handler_ = handler;
  if (state_ == State::closed) return;
  if (first && handler != nullptr) {
    watch_time();
    if (side_ == Side::connect && begin()) shake_hands();
  }
  under_->set_handler(handler == nullptr ? nullptr : this);
}

void TlsStream::write(Bytes bytes) {
  if (closing_ || data_ended_ || bytes.empty()) return;
  switch (state_) {
    case State::fresh:
    case State::handshake:
      waiting_ += bytes;
      return;
    case State::open:
      return encrypt(bytes);
    case State::plain:
      return under_->write(std::move(bytes));
    case State::refused:
    case State::closed:
      return;
  }
}

void TlsStream::watch_time() {
  timer_ = executor_.schedule(terms_.patience, [this] {
    if (!held_.empty()) return watch_time();  // it is we who take long
    timer_ = 0;
    reason_ = Error{ErrorKind::timed_out, "TLS handshake: timed out"};
    if (terms_.on_refused && state_ != State::fresh) terms_.on_refused(peer_, *reason_);
    close(Error(*reason_));
  });
}

size_t TlsStream::unsent_bytes() const {
  if (state_ == State::closed) return 0;
  const size_t below = under_->unsent_bytes();
  return state_ == State::plain ? below : waiting_.size() + unsent_.plain(below);
}

std::string TlsStream::certified_subject() const {
  if (state_ != State::open || SSL_get_verify_result(ssl_.get()) != X509_V_OK) return {};
  const X509* const shown = SSL_get0_peer_certificate(ssl_.get());
  return shown == nullptr ? std::string() : x500_name(X509_get_subject_name(shown));
}

// A handshake goes on while its user does not want to read.
void TlsStream::pause_reading() {
  paused_ = true;
  if (state_ == State::open || state_ == State::plain) under_->pause_reading();
}

void TlsStream::resume_reading() {
  paused_ = false;
  if (state_ == State::open || state_ == State::plain) under_->resume_reading();
}

void TlsStream::end_data() {
  if (closing_ || std::exchange(data_ended_, true)) return;
  if (state_ == State::open) say_farewell();
  if (state_ == State::open || state_ == State::plain) under_->end_data();
}

void TlsStream::close_after_writes() {
  if (std::exchange(closing_, true) || state_ == State::refused || state_ == State::closed) return;
  const bool in_handshake = state_ == State::fresh || state_ == State::handshake;
  if (in_handshake && !waiting_.empty()) return;  // it closes when that has left
  if (state_ == State::open && !data_ended_) say_farewell();
  under_->close_after_writes();
}

}  // namespace conclave::tls
