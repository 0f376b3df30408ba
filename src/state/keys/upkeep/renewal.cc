#include "state/keys/upkeep/renewal.h"

#include "base/probe.h"

namespace conclave::keys {

Renewal::Renewal(Values& values, uint8_t outdated) : outdated_(outdated) {
  values.dictionaries().count_use(outdated_, 1);
}

bool Renewal::advance(const Keyspace& keyspace, Values& values, Budget& budget) {
  Dictionaries& dictionaries = values.dictionaries();
  const auto take_sample = [&](const Version& version) {
    const size_t size = version.value_size(), wanted = dictionaries.sample_bytes();
    const uint64_t total = dictionaries.all().at(outdated_).plain_bytes;
    if (samples_->bytes() >= wanted || !samples_->is_due(size, size, wanted, total)) return;
    const auto value = values.read(version, &buffer_, budget);
    if (value && values.is_shared(version, budget)) samples_->add(*value);
  };
  const auto visit = [&](Version* version) {
    budget.spend(cost::kItem);
    if (version == nullptr || !version->is_packed() || version->held().dictionary != outdated_) {
      return !budget.is_spent();
    }
    if (samples_) {
      take_sample(*version);
    } else {
      values.recompress(*version, successor_ == Dictionaries::kNone ? dictionaries.current() : successor_, budget);
    }
    return !budget.is_spent();
  };

  if (samples_) {
    if (dictionaries.is_little_used(outdated_) || walk_.advance(keyspace, visit)) end_sampling(dictionaries, budget);
    return false;
  }
  if (!walk_.advance(keyspace, visit)) return false;
  CONCLAVE_PROBE("keys.dictionary-replaced");
  dictionaries.count_use(outdated_, -1);
  dictionaries.count_use(successor_, -1);
  return true;
}

void Renewal::end_sampling(Dictionaries& dictionaries, Budget& budget) {
  successor_ = dictionaries.replace(outdated_, samples_->train(budget));
  dictionaries.count_use(successor_, 1);
  samples_.reset();
  walk_ = {};
}

}  // namespace conclave::keys
