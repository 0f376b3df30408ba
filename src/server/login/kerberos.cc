#include "server/login/kerberos.h"

#include <atomic>
#include <fmt/format.h>
#include <gssapi/gssapi_ext.h>
#include <gssapi/gssapi_krb5.h>
#include <utility>

#include "os/files/secret_file.h"

namespace conclave::server {

struct Kerberos::Credential {
  Credential() = default;
  Credential(const Credential&) = delete;
  Credential& operator=(const Credential&) = delete;
  ~Credential() {
    OM_uint32 minor = 0;
    gss_release_cred(&minor, &handle);
  }
  gss_cred_id_t handle = GSS_C_NO_CREDENTIAL;
};

namespace {

// What the library gives out.
struct Buffer {
  Buffer() = default;
  Buffer(const Buffer&) = delete;
  Buffer& operator=(const Buffer&) = delete;
  ~Buffer() {
    OM_uint32 minor = 0;
    gss_release_buffer(&minor, &buffer);
  }
  BytesView view() const { return {static_cast<const char*>(buffer.value), buffer.length}; }

  gss_buffer_desc buffer{};
};

struct Name {
  Name() = default;
  Name(const Name&) = delete;
  Name& operator=(const Name&) = delete;
  ~Name() {
    OM_uint32 minor = 0;
    gss_release_name(&minor, &name);
  }

  gss_name_t name = GSS_C_NO_NAME;
};

// The library takes what it does not change as changeable.
gss_buffer_desc lent(BytesView bytes) {
  return {.length = bytes.size(), .value = const_cast<char*>(bytes.data())};
}

// The code of the mechanism says more, if there is one.
std::string words_of(OM_uint32 major, OM_uint32 minor) {
  OM_uint32 ignored = 0, more = 0;
  Buffer words;
  gss_display_status(&ignored, minor != 0 ? minor : major, minor != 0 ? GSS_C_MECH_CODE : GSS_C_GSS_CODE, gss_mech_krb5,
                     &more, &words.buffer);
  return std::string(words.view());
}

std::unexpected<Error> refused(std::string_view what, OM_uint32 major, OM_uint32 minor) {
  return fail(ErrorKind::invalid_argument, fmt::format("{}: {}", what, words_of(major, minor)));
}

class Reader final : public sasl::TicketReader {
 public:
  explicit Reader(std::shared_ptr<const Kerberos::Credential> credential) : credential_(std::move(credential)) {
    ++alive;
  }
  Reader(const Reader&) = delete;
  Reader& operator=(const Reader&) = delete;
  ~Reader() override {
    OM_uint32 minor = 0;
    gss_delete_sec_context(&minor, &context_, GSS_C_NO_BUFFER);
    --alive;
  }

  Result<Step> accept(BytesView token) override {
    gss_buffer_desc in = lent(token);
    Buffer out;
    OM_uint32 minor = 0;
    const OM_uint32 major =
        gss_accept_sec_context(&minor, &context_, credential_->handle, &in, GSS_C_NO_CHANNEL_BINDINGS, nullptr, nullptr,
                               &out.buffer, nullptr, nullptr, nullptr);
    if (GSS_ERROR(major) != 0) return refused("the client's Kerberos ticket was rejected", major, minor);
    Step step{.answer = Bytes(out.view()), .ticket = std::nullopt};
    if ((major & GSS_S_CONTINUE_NEEDED) != 0) return step;
    auto ticket = read_ticket();
    if (!ticket) return std::unexpected(ticket.error());
    step.ticket = *std::move(ticket);
    return step;
  }

  Result<Bytes> seal(BytesView message) override {
    gss_buffer_desc in = lent(message);
    Buffer out;
    OM_uint32 minor = 0;
    const OM_uint32 major = gss_wrap(&minor, context_, 0, GSS_C_QOP_DEFAULT, &in, nullptr, &out.buffer);
    if (major != GSS_S_COMPLETE) return refused("cannot wrap a GSSAPI message", major, minor);
    return Bytes(out.view());
  }

  // Also what comes twice or out of order is refused.
  Result<Bytes> unseal(BytesView sealed) override {
    gss_buffer_desc in = lent(sealed);
    Buffer out;
    OM_uint32 minor = 0;
    const OM_uint32 major = gss_unwrap(&minor, context_, &in, &out.buffer, nullptr, nullptr);
    if (major != GSS_S_COMPLETE) return refused("cannot unwrap the client's GSSAPI message", major, minor);
    return Bytes(out.view());
  }

  static inline std::atomic<size_t> alive = 0;

 private:
  Result<sasl::Ticket> read_ticket() const {
    Name client, service;
    Buffer client_text, service_text;
    OM_uint32 minor = 0;
    OM_uint32 major =
        gss_inquire_context(&minor, context_, &client.name, &service.name, nullptr, nullptr, nullptr, nullptr, nullptr);
    if (major == GSS_S_COMPLETE) major = gss_display_name(&minor, client.name, &client_text.buffer, nullptr);
    if (major == GSS_S_COMPLETE) major = gss_display_name(&minor, service.name, &service_text.buffer, nullptr);
    if (major != GSS_S_COMPLETE) return refused("cannot read the principal names in the client's ticket", major, minor);
    return sasl::Ticket{.client = std::string(client_text.view()), .service = std::string(service_text.view())};
  }

  std::shared_ptr<const Kerberos::Credential> credential_;
  gss_ctx_id_t context_ = GSS_C_NO_CONTEXT;
};

}  // namespace

Result<std::shared_ptr<const Kerberos>> Kerberos::open(const sasl::ServiceKeys& keys, const std::string& replays) {
  if (auto safe = os::check_secret(keys.keytab); !safe) return std::unexpected(safe.error());
  const std::string unusable =
      fmt::format("keytab {} cannot be used for {}", keys.keytab, keys.principal.empty() ? "Kerberos" : keys.principal);
  OM_uint32 minor = 0;
  Name principal;
  if (!keys.principal.empty()) {
    gss_buffer_desc text = lent(keys.principal);
    const OM_uint32 major = gss_import_name(&minor, &text, GSS_KRB5_NT_PRINCIPAL_NAME, &principal.name);
    if (major != GSS_S_COMPLETE) return refused(unusable, major, minor);
  }
  const std::string keytab = "FILE:" + keys.keytab, cache = "file2:" + replays;
  gss_key_value_element_desc elements[] = {{.key = "keytab", .value = keytab.c_str()},
                                           {.key = "rcache", .value = cache.c_str()}};
  const gss_key_value_set_desc store{.count = 2, .elements = elements};
  auto credential = std::make_shared<Credential>();
  const OM_uint32 major = gss_acquire_cred_from(&minor, principal.name, GSS_C_INDEFINITE, gss_mech_set_krb5,
                                                GSS_C_ACCEPT, &store, &credential->handle, nullptr, nullptr);
  if (major != GSS_S_COMPLETE) return refused(unusable, major, minor);
  return std::shared_ptr<const Kerberos>(new Kerberos(std::move(credential)));
}

Result<std::unique_ptr<sasl::TicketReader>> Kerberos::begin() const {
  if (Reader::alive >= kLoginsMax) {
    return fail(ErrorKind::limit, fmt::format("too many Kerberos logins are in progress (limit {})", kLoginsMax));
  }
  return std::make_unique<Reader>(credential_);
}

}  // namespace conclave::server
