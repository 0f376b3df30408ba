#include "state/keys/quotas/quotas.h"

namespace conclave::keys {

void Quotas::define(const std::vector<Definition>& definitions) {
  ++version_;
  accounts_.clear();
  std::map<Bytes, Account*> owners;
  for (const Definition& definition : definitions) {
    Account& account = accounts_[definition.name] = {.name = definition.name, .bytes_max = definition.bytes_max};
    for (const Bytes& prefix : definition.prefixes) owners[prefix] = &account;
  }
  by_prefix_ = PrefixMap<Account>(owners);
  by_prefix_.for_each([](Span span, Account& account) { account.spans.push_back(span); });
}

const Quotas::Account* Quotas::find(std::string_view name) const {
  const auto found = accounts_.find(name);
  return found == accounts_.end() ? nullptr : &found->second;
}

uint64_t Quotas::bytes_of(const Account& account, const Keyspace& keyspace, size_t* looked_at) {
  uint64_t bytes = 0;
  for (const Span span : account.spans) {
    const Census::Counts counts = keyspace.count(span, looked_at);
    bytes += counts.bytes + counts.existing * kKeyBytes;
  }
  return bytes;
}

}  // namespace conclave::keys
