#include "security/sasl/users.h"

#include <fmt/format.h>
#include <openssl/crypto.h>
#include <utility>

#include "security/sasl/jaas_tokens.h"

namespace conclave::sasl {
namespace {

constexpr std::string_view kUserPrefix = "user_";
constexpr std::string_view kKerberosModule = "Krb5LoginModule";

// In ISO 8859-1, if that has all characters; else as it is.
std::string in_latin_1(std::string_view text) {
  std::string out;
  for (size_t i = 0; i < text.size(); ++i) {
    const auto byte = static_cast<unsigned char>(text[i]);
    if (byte < 0x80) {
      out += text[i];
      continue;
    }
    const bool fits = (byte == 0xC2 || byte == 0xC3) && i + 1 < text.size() && (text[i + 1] & 0xC0) == 0x80;
    if (!fits) return std::string(text);
    out += static_cast<char>((byte & 0x03) << 6 | (text[++i] & 0x3F));
  }
  return out;
}

void wipe(std::string* secret) {
  OPENSSL_cleanse(secret->data(), secret->size());
  secret->clear();
}

// Sections of login modules with options. What is not understood may be a password in a wrong place: errors do not
// repeat it.
class Reader {
 public:
  using Secrets = std::map<std::string, Secret, std::less<>>;

  Reader(std::string_view text, const Service& service, Secrets* secrets, std::optional<ServiceKeys>* service_keys)
      : tokens_(text), service_(service), secrets_(*secrets), service_keys_(*service_keys) {}

  Result<> run(bool may_be_empty) {
    std::string sections;
    bool found = false;
    while (tokens_.next()) {
      if (!tokens_.is_text()) return expected("a JAAS section name");
      const std::string section = tokens_.text;
      if (!tokens_.next() || !tokens_.is('{')) return expected("`{` after the section name");
      if (auto read = read_modules(section == service_.section); !read) return read;
      if (!tokens_.next() || !tokens_.is(';')) return expected("`;` after a section's closing brace");
      sections += (sections.empty() ? "" : ", ") + section;
      found |= section == service_.section;
    }
    if (!tokens_.fault.empty()) return expected("");
    if (!secrets_.empty() || service_keys_ || (found && may_be_empty)) return {};
    if (found) {
      return wrong(fmt::format("JAAS section {} defines no user (user_NAME=\"PASSWORD\") and has no {} for Kerberos",
                               service_.section, kKerberosModule));
    }
    return wrong(sections.empty()
                     ? fmt::format("the JAAS file has no section {}", service_.section)
                     : fmt::format("the JAAS file has no section {}, only {}", service_.section, sections));
  }

 private:
  static std::unexpected<Error> wrong(std::string reason) {
    return fail(ErrorKind::invalid_argument, std::move(reason));
  }
  std::unexpected<Error> expected(std::string_view what) const {
    return wrong(tokens_.fault.empty() ? fmt::format("line {}: {} is expected", tokens_.line, what)
                                       : fmt::format("line {}: {}", tokens_.line, tokens_.fault));
  }

  Result<> read_modules(bool ours) {
    while (tokens_.next() && !tokens_.is('}')) {
      if (!tokens_.is_text()) return expected("a login module class name or `}`");
      const bool kerberos = ours && tokens_.text.ends_with(kKerberosModule);
      if (kerberos) service_keys_.emplace();
      if (!tokens_.next() || !tokens_.is_text()) return expected("`required` after the class of a login module");
      while (tokens_.next() && !tokens_.is(';')) {
        if (auto read = read_option(ours, kerberos); !read) return read;
      }
      if (!tokens_.is(';')) return expected("`;` after the last option");
    }
    return tokens_.is('}') ? Result<>() : expected("}");
  }

  Result<> read_option(bool ours, bool kerberos) {
    constexpr std::string_view kWanted = "an option NAME=\"VALUE\" or a closing `;`";
    if (!tokens_.is_text()) return expected(kWanted);
    const std::string key = tokens_.text;
    if (!tokens_.next() || !tokens_.is('=') || !tokens_.next() || !tokens_.is_text()) return expected(kWanted);
    Result<> taken;
    if (ours && key.starts_with(kUserPrefix)) taken = take_user(key.substr(kUserPrefix.size()));
    if (ours && service_.section == kAsServer.section) taken = take_self(key);
    if (kerberos && key == "keyTab") taken = take_text(key, &service_keys_->keytab);
    if (kerberos && key == "principal") taken = take_text(key, &service_keys_->principal);
    wipe(&tokens_.text);
    return taken;
  }

  // In whichever order they stand.
  Result<> take_self(std::string_view key) {
    if (key == "username") self_ = tokens_.text;
    if (key == "password") password_ = tokens_.text;
    if (self_.empty() || password_.empty()) return {};
    tokens_.text = password_;
    wipe(&password_);
    return take_user(self_);
  }

  Result<> take_text(std::string_view key, std::string* text) const {
    if (tokens_.text.contains("${")) {
      return wrong(
          fmt::format("line {}: {} contains ${{...}}, but Java properties are not expanded: write the value itself",
                      tokens_.line, key));
    }
    *text = tokens_.text;
    return {};
  }

  Result<> take_user(const std::string& name) {
    if (!md5_is_offered()) {
      return fail(ErrorKind::unsupported, "OpenSSL offers no MD5 on this system, and DIGEST-MD5 needs it");
    }
    const std::string_view password = tokens_.text;
    const auto refuse = [&](std::string_view reason) {
      return wrong(fmt::format("line {}: {}{} {}", tokens_.line, kUserPrefix, name, reason));
    };
    if (name.empty()) return refuse("has an empty user name");
    if (password.empty()) return refuse("has an empty password: anybody could log in");
    if (password.contains("${")) {
      return refuse("has ${...} in its password, but Java properties are not expanded: write the value itself");
    }
    if (!tokens_.is_quoted() && (password.starts_with("\u201C") || password.starts_with("\u201E"))) {
      return refuse("has its password in typographic quotes: use straight quotes (\")");
    }
    secrets_[name] = secret_of(name, password, service_.realm);
    return {};
  }

  JaasTokens tokens_;
  const Service service_;
  std::string self_, password_;
  Secrets& secrets_;
  std::optional<ServiceKeys>& service_keys_;
};

}  // namespace

Secret secret_of(std::string_view user, std::string_view password, std::string_view realm) {
  std::string latin_1 = in_latin_1(password);
  const Secret secret{.plain = md5_of({user, realm, password}),
                      .latin_1 = md5_of({in_latin_1(user), in_latin_1(realm), latin_1})};
  wipe(&latin_1);
  return secret;
}

Result<Users> Users::read(std::string_view jaas, const Service& service, bool may_be_empty) {
  Users users;
  users.service_ = service;
  if (auto read = Reader(jaas, service, &users.secrets_, &users.service_keys_).run(may_be_empty); !read) {
    return std::unexpected(read.error());
  }
  return users;
}

const Secret* Users::find(std::string_view name) const {
  const auto found = secrets_.find(name);
  return found == secrets_.end() ? nullptr : &found->second;
}

}  // namespace conclave::sasl
