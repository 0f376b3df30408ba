#include "measure/bench/sessions/encryption.h"

#include <algorithm>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <memory>
#include <optional>
#include <time.h>

#include "measure/bench/sessions/frames.h"
#include "security/tls/testing/authority.h"

namespace conclave::measure::bench::encryption_test {
namespace {

constexpr int64_t kDay = 86'400;

// The other end, by OpenSSL alone.
class Server {
 public:
  explicit Server(const tls::Context& context)
      : ssl_(SSL_new(context.get())), came_(BIO_new(BIO_s_mem())), written_(BIO_new(BIO_s_mem())) {
    SSL_set_bio(ssl_.get(), came_, written_);
    SSL_set_verify(ssl_.get(), SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, nullptr);
    SSL_set_accept_state(ssl_.get());
  }

  // Answers the client; what it said within TLS is in `heard`.
  Bytes answer(BytesView bytes) {
    BIO_write(came_, bytes.data(), static_cast<int>(bytes.size()));
    char text[4096];
    for (int n = 0; (n = SSL_read(ssl_.get(), text, sizeof(text))) > 0;) heard.append(text, static_cast<size_t>(n));
    return written();
  }
  Bytes say(BytesView text) {
    SSL_write(ssl_.get(), text.data(), static_cast<int>(text.size()));
    return written();
  }

  Bytes heard;

 private:
  Bytes written() {
    Bytes bytes(BIO_ctrl_pending(written_), '\0');
    if (!bytes.empty()) BIO_read(written_, bytes.data(), static_cast<int>(bytes.size()));
    return bytes;
  }

  tls::SslPtr ssl_;
  BIO* came_;
  BIO* written_;
};

size_t count_records(BytesView bytes) {
  size_t records = 0;
  while (bytes.size() >= 5) {  // kind, version, size
    const size_t size = size_t{static_cast<uint8_t>(bytes[3])} << 8 | static_cast<uint8_t>(bytes[4]);
    bytes.remove_prefix(std::min(bytes.size(), 5 + size));
    ++records;
  }
  return records;
}

// As of now: the clock is the real one.
tls::Made make_certificate(const std::string& subject, const std::string& hosts, const tls::Made* issuer) {
  const int64_t now_s = time(nullptr);
  return tls::make_certificate({.subject = subject,
                                .hosts = hosts,
                                .from_s = now_s - kDay,
                                .until_s = now_s + kDay,
                                .authority = issuer == nullptr},
                               issuer);
}

class EncryptionTest : public testing::Test {
 protected:
  std::shared_ptr<const tls::Context> context(const tls::Credentials& credentials) {
    auto made = tls::Context::make(credentials);
    EXPECT_TRUE(made) << (made ? "" : made.error().message);
    return made.value_or(nullptr);
  }
  void connect(const std::string& host, const tls::Made& trusted) {
    const auto own = make_certificate("server", "DNS:zoo.example,IP:127.0.0.1", &authority_);
    server_context_ = context({.certificate = tls::file_of(own), .authorities = tls::authorities_of(authority_)});
    client_context_ = context({.certificate = tls::file_of(make_certificate("load", "", &authority_)),
                               .authorities = tls::authorities_of(trusted)});
    server_.emplace(*server_context_);
    client_.emplace(*client_context_, host);
  }
  // Until it succeeds, or the reason why it does not.
  std::string shake_hands() {
    Bytes to_server;
    client_->begin(&to_server);
    for (int turn = 0; turn < 5 && !client_->is_open(); ++turn) {
      const Bytes answer = server_->answer(to_server);
      to_server.clear();
      if (const auto taken = client_->decrypt(answer, &heard_, &to_server); !taken) return taken.error().message;
    }
    server_->answer(to_server);
    return client_->is_open() ? "" : "no end";
  }

  tls::Made authority_ = make_certificate("authority", "", nullptr);
  std::shared_ptr<const tls::Context> server_context_, client_context_;
  std::optional<Server> server_;
  std::optional<Encryption> client_;
  Bytes heard_;  // by the client
};

TEST_F(EncryptionTest, WhatIsSentTogetherIsFewRecords) {
  connect("127.0.0.1", authority_);
  ASSERT_EQ(shake_hands(), "");
  Bytes requests, out;
  for (int32_t xid = 1; xid <= 16; ++xid) append_set_data(&requests, xid, "/bench/n", Bytes(1024, 'x'));
  client_->encrypt(requests, &out);
  EXPECT_EQ(count_records(out), 2u) << "of 16 KiB at most";
  client_->encrypt("and another", &out);
  EXPECT_EQ(count_records(out), 3u);
  server_->answer(out);
  EXPECT_EQ(server_->heard, requests + "and another");
}

TEST_F(EncryptionTest, HearsEverythingHoweverItIsCut) {
  connect("zoo.example", authority_);
  ASSERT_EQ(shake_hands(), "");
  Bytes said;
  for (int i = 0; i < 10'000; ++i) said += std::to_string(i);
  const Bytes bytes = server_->say(said);
  Bytes out;
  for (size_t at = 0; at < bytes.size(); at += 1000)
    ASSERT_TRUE(client_->decrypt(BytesView(bytes).substr(at, 1000), &heard_, &out));
  EXPECT_EQ(heard_, said);
  EXPECT_EQ(out, "");
}

TEST_F(EncryptionTest, SaysWhyAServerIsNotTrusted) {
  connect("127.0.0.1", make_certificate("stranger", "", nullptr));
  EXPECT_THAT(shake_hands(), testing::HasSubstr("is not signed by a CA in authorities.pem"));
  connect("127.0.0.2", authority_);
  EXPECT_THAT(shake_hands(), testing::HasSubstr("not for 127.0.0.2"));
  connect("other.example", authority_);
  EXPECT_THAT(shake_hands(), testing::HasSubstr("not for other.example"));
}

TEST_F(EncryptionTest, SaysThatTheOtherSideDoesNotSpeakIt) {
  connect("127.0.0.1", authority_);
  Bytes out;
  client_->begin(&out);
  const auto taken = client_->decrypt("HTTP/1.1 400 Bad Request\r\n\r\n", &heard_, &out);
  ASSERT_FALSE(taken);
  EXPECT_EQ(taken.error().message, "TLS: the other side does not speak TLS on this port");
}

}  // namespace
}  // namespace conclave::measure::bench::encryption_test
