// What a client says to a challenge before anybody knows who it is: any text, or a good answer with edits. And files of
// users. The input: a byte that chooses, then edits, or a text.
#include <fmt/format.h>

#include "input.h"
#include "security/sasl/digest_md5.h"

namespace conclave::fuzz {
namespace {

constexpr std::string_view kNonce = "OA6MG9tEQGm2hh";
constexpr std::string_view kFile = "Server { /* ours */ M required user_alice=\"secr\\145t\" user_bob=other; };";

std::string edited(std::string text, Input& in) {
  for (size_t edits = in.below(5); edits > 0 && !text.empty(); --edits) {
    const size_t at = in.below(text.size());
    if (in.flag()) {
      text.replace(at, in.below(4), in.bytes());
    } else {
      text[at] = static_cast<char>(in.byte());
    }
  }
  return text;
}

std::string good_answer() {
  const sasl::Exchange exchange{.nonce = kNonce, .cnonce = "abc", .uri = "zookeeper/zk-sasl-md5", .acts_as = {}};
  return fmt::format(
      "charset=utf-8,username=\"alice\",realm=\"{}\",nonce=\"{}\",nc=00000001,cnonce=\"abc\",digest-uri=\"{}\","
      "qop=auth,response={}",
      sasl::kRealm, kNonce, exchange.uri,
      sasl::digest_md5_proof(sasl::secret_of("alice", "secret").plain, exchange, sasl::Speaker::client));
}

void log_in(std::string_view answer, const sasl::Users& users) {
  const auto accepted = sasl::check_digest_md5(answer, kNonce, users);
  require(accepted || !accepted.error().message.empty(), "who is refused is refused for a reason");
  require(!accepted || accepted->user == "alice", "nobody is who he did not prove to be");
}

void read_users(std::string_view file) {
  const auto users = sasl::Users::read(file);
  require(users ? users->size() > 0 || users->service_keys() : !users.error().message.empty(),
          "there are users, or a reason why not");
}

}  // namespace
}  // namespace conclave::fuzz

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace conclave::fuzz;
  static const conclave::sasl::Users users = *conclave::sasl::Users::read(kFile);
  static const std::string good = good_answer();
  Input in(data, size);
  switch (in.below(4)) {
    case 0:
      log_in(edited(good, in), users);
      break;
    case 1:
      log_in(in.take_rest(), users);
      break;
    case 2:
      read_users(edited(std::string(kFile), in));
      break;
    default:
      read_users(in.take_rest());
  }
  return 0;
}
