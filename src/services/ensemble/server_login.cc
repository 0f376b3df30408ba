#include "services/ensemble/server_login.h"

#include <algorithm>
#include <fmt/format.h>
#include <optional>
#include <utility>

#include "security/sasl/digest_md5.h"
#include "server/login/users_file.h"
#include "settings/spelling/scalars.h"
#include "wire/apache/election.h"
#include "wire/zookeeper/jute.h"

namespace conclave::cli {
namespace {

using wire::zookeeper::Reader;

// A packet has the magic number, the status, and a token with its length before it.
constexpr int64_t kMagic = 0x5F24'3501'3501'EDCC;
constexpr size_t kHeadBytes = 16;
enum class Status : int32_t { goes_on = 0, done = 1, refused = -1 };

class LoginStream final : public env::Stream, private env::StreamHandler {
 public:
  LoginStream(std::unique_ptr<env::Stream> under, LoginSide side, std::shared_ptr<const ServerLogins> logins,
              std::string nonce, os::PeerGuard::Refused refused)
      : under_(std::move(under)),
        connects_(side == LoginSide::connects),
        logins_(std::move(logins)),
        nonce_(std::move(nonce)),
        refused_(std::move(refused)) {}

  void set_handler(env::StreamHandler* handler) override {
    if (connects_ && handler_ == nullptr) say(Status::goes_on, "");
    handler_ = handler;
    under_->set_handler(this);
  }
  void write(Bytes bytes) override {
    const bool greets = connects_ && handler_ == nullptr;
    if (greets || over_) return under_->write(std::move(bytes));
    waiting_ += bytes;
  }
  size_t unsent_bytes() const override { return waiting_.size() + under_->unsent_bytes(); }
  void pause_reading() override { under_->pause_reading(); }
  void resume_reading() override { under_->resume_reading(); }
  void keep() override { under_->keep(); }
  void end_data() override { under_->end_data(); }
  void close_after_writes() override {
    closing_ = true;
    if (over_) under_->close_after_writes();
  }
  const env::Address& peer() const override { return under_->peer(); }

 private:
  void on_data(BytesView bytes) override {
    if (over_) return handler_->on_data(bytes);
    if (reason_) return;
    held_ += bytes;
    const size_t begin = connects_ ? 0 : greeting_size();
    if (held_.size() < begin + kHeadBytes) return;
    Reader in(BytesView(held_).substr(begin));
    if (in.get<int64_t>() != kMagic) return refuse("the other server did not try to authenticate");
    const auto status = in.get<Status>();
    const auto size = Reader(in.rest()).get<int32_t>();  // -1: null
    if (size < -1 || size > static_cast<int32_t>(sasl::kResponseBytesMax))
      return refuse("the other server sent a message of invalid size");
    const std::string token(in.get<BytesView>());
    if (!in.ok()) return;  // more must come
    held_.erase(begin, held_.size() - begin - in.rest().size());
    connects_ ? answer(status, token) : check(token);
  }
  bool on_data_end() override { return handler_->on_data_end(); }
  void on_closed(const Error& reason) override { handler_->on_closed(reason_ ? Error(*reason_) : reason); }

  // Of what comes before the login: a greeting begins with a negative number, and no packet does.
  size_t greeting_size() const {
    if (Reader(held_).get<int64_t>() >= 0) return 0;
    const auto size = wire::apache::hello_size(held_);
    if (!size) return 0;
    return *size == 0 ? held_.size() : *size;
  }
  void answer(Status status, const std::string& token) {
    if (status == Status::done && !expected_.empty() && token == expected_) return go_on();
    if (status != Status::goes_on || !expected_.empty())
      return refuse("the other server rejected this server's user name and password");
    const auto proof = sasl::answer_digest_md5(token, nonce_, logins_->self);
    if (!proof) return refuse(proof.error().message);
    expected_ = proof->answer;
    say(Status::goes_on, proof->response);
  }
  void check(const std::string& token) {
    if (!std::exchange(asked_, true)) {
      return say(Status::goes_on, sasl::digest_md5_challenge(nonce_, logins_->others.service().realm));
    }
    const auto accepted = sasl::check_digest_md5(token, nonce_, logins_->others);
    say(accepted ? Status::done : Status::refused, accepted ? accepted->answer : "");
    accepted ? go_on() : refuse(accepted.error().message);
  }

  void say(Status status, std::string_view token) {
    Bytes packet;
    wire::zookeeper::Writer out(&packet);
    out.put(kMagic);
    out.put(status);
    out.put(token);
    under_->write(std::move(packet));
  }
  void refuse(const std::string& reason) {
    reason_ = Error{ErrorKind::closed, "login between servers: " + reason};
    refused_(peer(), *reason_);
    under_->close_after_writes();
  }
  // May destroy *this.
  void go_on() {
    over_ = true;
    if (!waiting_.empty()) under_->write(std::exchange(waiting_, {}));
    if (closing_) return under_->close_after_writes();
    if (const Bytes bytes = std::exchange(held_, {}); !bytes.empty()) handler_->on_data(bytes);
  }

  std::unique_ptr<env::Stream> under_;
  const bool connects_;
  const std::shared_ptr<const ServerLogins> logins_;
  const std::string nonce_;
  const os::PeerGuard::Refused refused_;
  env::StreamHandler* handler_ = nullptr;
  Bytes held_;            // came, and is not for the handler yet
  Bytes waiting_;         // written before the login was over
  std::string expected_;  // who connects: what only a server says that knows the password
  bool asked_ = false;    // who accepts: the challenge was sent
  bool over_ = false, closing_ = false;
  std::optional<Error> reason_;  // why it came to nothing
};

}  // namespace

std::shared_ptr<const ServerLogins> read_server_logins(const std::string& users,
                                                       const std::vector<settings::Property>& properties,
                                                       const std::string& file, settings::Problems* problems) {
  const auto asked = std::ranges::find_if(properties, [](const settings::Property& property) {
    return property.key.ends_with("quorum.auth.learnerRequireSasl") &&
           settings::parse_boolean(property.value).value_or(false);
  });
  if (asked == properties.end()) return nullptr;
  const auto wrong = [&](std::string_view reason) {
    problems->error({file, asked->line}, fmt::format("{}: {}", asked->key, reason));
  };
  ServerLogins logins;
  if (users.empty()) return wrong("quorum authentication requires a JAAS file: set conclave.login.users=PATH"), nullptr;
  for (auto& [into, service] : {std::pair(&logins.self, sasl::kAsServer), {&logins.others, sasl::kForServers}}) {
    auto read = server::read_users(users, service);
    if (!read) {
      wrong(read.error().message);
    } else if (read->size() == 0) {
      wrong(fmt::format("{}: only DIGEST-MD5 is supported for logins between servers, but {} uses Kerberos", users,
                        service.section));
    } else {
      *into = *std::move(read);
    }
  }
  return std::make_shared<const ServerLogins>(std::move(logins));
}

std::unique_ptr<env::Stream> behind_login(std::unique_ptr<env::Stream> stream, LoginSide side,
                                          std::shared_ptr<const ServerLogins> logins, std::string nonce,
                                          os::PeerGuard::Refused refused) {
  return std::make_unique<LoginStream>(std::move(stream), side, std::move(logins), std::move(nonce),
                                       std::move(refused));
}

}  // namespace conclave::cli
