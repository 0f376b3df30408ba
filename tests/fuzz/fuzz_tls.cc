// What is read before anybody has proved who he is: bytes to a server that waits for a handshake, as they are or behind
// a good greeting with edits, in pieces. And files of certificates, which operators get from anywhere. The input: a
// byte that chooses, then edits and pieces, or a file.
#define OPENSSL_SUPPRESS_DEPRECATED  // RAND_set_rand_method
#include <openssl/rand.h>

#include "env/testing/fakes.h"
#include "input.h"
#include "security/tls/stream.h"
#include "security/tls/testing/authority.h"

namespace conclave::fuzz {
namespace {

constexpr size_t kAnsweredMax = 16 << 10;

// The same in every run.
uint64_t random_state = 1;
int random_bytes(unsigned char* into, int size) {
  for (int i = 0; i < size; ++i) {
    random_state = random_state * 6'364'136'223'846'793'005u + 1'442'695'040'888'963'407u;
    into[i] = static_cast<unsigned char>(random_state >> 56);
  }
  return 1;
}
constexpr RAND_METHOD kRandom = {.seed = nullptr,
                                 .bytes = random_bytes,
                                 .cleanup = nullptr,
                                 .add = nullptr,
                                 .pseudorand = random_bytes,
                                 .status = [] { return 1; }};

// Whom no bytes may get through to.
class Nobody final : public env::StreamHandler {
 public:
  void on_data(BytesView) override { require(false, "who has no certificate says nothing"); }
  bool on_data_end() override {
    require(false, "who has no certificate has said nothing");
    return false;
  }
  void on_closed(const Error& reason) override {
    require(!closed_ && !reason.message.empty(), "the end comes once, with a reason");
    closed_ = true;
  }

 private:
  bool closed_ = false;
};

class Server {
 public:
  Server() {
    RAND_set_rand_method(&kRandom);
    const tls::Made authority = tls::make_authority();
    context_ = *tls::Context::make({.certificate = tls::file_of(tls::make_certificate({}, &authority)),
                                    .authorities = tls::authorities_of(authority)});
    greeting_ = greet();
  }

  void knock(Input& in) const {
    env::FakeClock clock;
    env::FakeExecutor executor(&clock);
    Nobody nobody;
    size_t refusals = 0;
    const auto pipe = std::make_shared<env::Pipe>();
    tls::TlsStream stream(clock, executor, std::make_unique<env::FakeStream>(pipe, env::Address{"client", 1}),
                          tls::Side::accept,
                          {.context = context_, .on_refused = [&](const auto&, const auto&) { ++refusals; }});
    stream.set_handler(&nobody);
    if (in.flag()) {
      Bytes greeting = greeting_;
      for (size_t edits = in.below(5); edits > 0; --edits) {
        greeting[in.below(greeting.size())] = static_cast<char>(in.byte());
      }
      pipe->handler->on_data(greeting);
    }
    while (!in.empty() && !pipe->closed) {
      if (const BytesView piece = in.bytes(); !piece.empty()) pipe->handler->on_data(piece);
    }
    require(pipe->received.size() < kAnsweredMax, "little is answered");
    executor.advance(Duration::seconds(6));
    require(pipe->closed, "nobody stays without a handshake");
    require(refusals <= 1, "a refusal is told once");
  }

 private:
  // The first bytes of a client.
  Bytes greet() const {
    env::FakeClock clock;
    env::FakeExecutor executor(&clock);
    Nobody nobody;
    const auto pipe = std::make_shared<env::Pipe>();
    tls::TlsStream client(clock, executor, std::make_unique<env::FakeStream>(pipe, env::Address{"server", 1}),
                          tls::Side::connect, {.context = context_});
    client.set_handler(&nobody);
    return pipe->received;
  }

  std::shared_ptr<const tls::Context> context_;
  Bytes greeting_;
};

void read_file(BytesView content) {
  const tls::StoreFile file{.name = "file", .content = Bytes(content), .password = "secret"};
  const auto identity = tls::read_identity(file, file);
  require(identity || identity.error().message.starts_with("file "), "a problem names the file");
  const auto authorities = tls::read_authorities(file);
  require(!authorities || !authorities->empty(), "authorities are some");
  const auto revoked = tls::read_revocation_lists(file);
  require(!revoked || !revoked->empty(), "lists are some");
}

}  // namespace
}  // namespace conclave::fuzz

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace conclave::fuzz;
  static const Server server;
  random_state = 1;
  Input in(data, size);
  if (in.below(4) == 0) {
    read_file(in.take_rest());
  } else {
    server.knock(in);
  }
  return 0;
}
