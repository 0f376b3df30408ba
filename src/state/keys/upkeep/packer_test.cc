#include "state/keys/upkeep/packer.h"

#include <gtest/gtest.h>
#include <map>

#include "state/keys/packing/documents.h"
#include "state/keys/read/range.h"
#include "state/keys/testing/master.h"
#include "state/keys/upkeep/scrub.h"

namespace conclave::keys {
namespace packer_test {

using namespace testing;  // NOLINT(google-build-using-namespace)
using Kind = UsersChange::Kind;

Bytes noise(Random& random, size_t bytes) {
  Bytes value(bytes, '\0');
  for (char& byte : value) byte = static_cast<char>(random.u64());
  return value;
}

std::string damage_of(const Keyspace& keyspace) {
  Scrub scrub;
  scrub.read(keyspace, UINT64_MAX);
  return scrub.damage();
}

struct Store : Master {
  // Lets time pass, with a budget of `nanoseconds` for the packer.
  void tick(int64_t ms = 5'000, int64_t nanoseconds = INT64_MAX) {
    now.now_ms += ms;
    now.state_bytes = keyspace.memory_bytes();
    Budget budget(nanoseconds);
    packer.pack_some(keyspace, now, budget);
  }
  void settle() {
    for (int i = 0; i < 3; ++i) tick();
  }
  void fill(uint64_t kind, int count, const std::string& prefix = "") {
    for (int i = 0; i < count; ++i) {
      const uint64_t name = 1000 + static_cast<uint64_t>(i);
      run(txn(put(fmt::format("{}{}/{}", prefix, kind, i), document(kind, name, 0, 2000))));
    }
    settle();
  }
  Bytes value(BytesView key, int64_t revision = INT64_MAX) const {
    return keyspace.copy_of(*keyspace.find(key, {.revision = revision})).value;
  }
  const Version::Held& held(BytesView key, int64_t revision = INT64_MAX) const {
    return keyspace.find(key, {.revision = revision})->held();
  }
  size_t dictionaries() const { return keyspace.values().dictionaries().all().size(); }
  uint64_t backlog() const { return keyspace.values().figures().backlog_bytes; }
  void add_user(const std::string& name, const Permission& permission) {
    run(UsersChange{.kind = Kind::add_user, .user = name, .password = "hash"});
    run(UsersChange{.kind = Kind::add_role, .role = name});
    run(UsersChange{.kind = Kind::grant_permission, .role = name, .permission = permission});
    ASSERT_EQ(run(UsersChange{.kind = Kind::grant_role, .user = name, .role = name}).code, Code::ok);
  }
  void enable_users() {
    add_user("root", {.key = "x"});
    ASSERT_EQ(run(UsersChange{.kind = Kind::enable}).code, Code::ok);
  }

  Packer packer;
  Packer::Conditions now{.now_ms = 1'000'000, .options = {.sample_bytes = 16 << 10}};
};

TEST(PackerTest, ColdValuesAreCompressedAndHotOnesAreNot) {
  Store store;
  store.fill(1, 1000);
  const uint64_t digest = store.keyspace.digest();
  EXPECT_EQ(store.dictionaries(), 1U);
  EXPECT_LT(store.keyspace.memory_bytes(), store.keyspace.plain_bytes() / 4);
  EXPECT_EQ(store.value("1/999"), document(1, 1999, 0, 2000));
  EXPECT_EQ(digest, store.keyspace.digest());

  store.run(txn(put("hot", document(1, 7, 0, 2000))));
  store.tick(4'999);
  store.tick(1);
  EXPECT_EQ(store.held("hot").form, Form::queued);
  store.tick();
  EXPECT_EQ(store.held("hot").form, Form::alone);
}

TEST(PackerTest, OldVersionsAreRelativeInChainsOfBoundedLength) {
  for (const auto& [bytes, chain] : {std::pair(2000U, 16), std::pair(1'000'000U, 4)}) {
    Store store;
    for (uint64_t version = 1; version <= 20; ++version) store.run(txn(put("a", document(1, 2, version, bytes))));
    store.settle();
    for (int64_t version = 1; version <= 20; ++version) {
      const bool is_alone = version % chain == 0 || version == 20;
      const Version::Held& held = store.held("a", version + 1);
      EXPECT_EQ(held.form, is_alone ? Form::alone : Form::delta) << version;
      EXPECT_TRUE(is_alone || held.size < 50 + bytes / 1000) << held.size;
      EXPECT_TRUE(store.value("a", version + 1) == document(1, 2, static_cast<uint64_t>(version), bytes));
    }
  }
}

TEST(PackerTest, RandomAndSmallValuesStayPlain) {
  Store store;
  Random random(1);
  for (const size_t bytes : {size_t{100}, size_t{400}, size_t{5000}, Values::kPackableBytesMax + 1}) {
    for (int i = 0; i < 3; ++i) store.run(txn(put(std::to_string(bytes), noise(random, bytes))));
  }
  store.run(txn(put("small", Bytes(400, 'x'))));
  store.settle();
  EXPECT_EQ(store.keyspace.values().figures().packed_plain_bytes, 0U);
  EXPECT_EQ(store.keyspace.memory_bytes(), store.keyspace.plain_bytes() + sizeof(Version::Held));
}

TEST(PackerTest, OnlyTheFirstReadOfAHotValueDecompressesIt) {
  Store store;
  store.fill(1, 2);
  for (const bool is_first : {true, false}) {
    for (const uint64_t name : {0U, 1U}) {
      Budget budget(0);
      const Version& version = *store.keyspace.find(fmt::format("1/{}", name));
      EXPECT_EQ(store.keyspace.copy_of(version, budget, Need::cached_value).value, document(1, 1000 + name, 0, 2000));
      EXPECT_EQ(budget.left() < 0, is_first);
    }
  }
}

TEST(PackerTest, ASortByValueDecompressesEachValueOnce) {
  Store store;
  constexpr uint64_t kCount = 2000;
  for (uint64_t name = 0; name < kCount; ++name) {
    store.run(txn(put(std::to_string(name), document(1, name, name * 7 % kCount, 2000))));
  }
  const auto cost_of_sort = [&] {
    const RangeRequest request{
        .key = Bytes(Span::kToTheEnd), .range_end = Bytes(Span::kToTheEnd), .sort_target = SortTarget::value};
    RangeResponse response;
    Budget budget(INT32_MAX);
    size_t looked_at = 0;
    EXPECT_TRUE(Range(store.keyspace, request, {}, &response).prepare(budget, &looked_at));
    return INT32_MAX - budget.left();
  };
  const int64_t plain = cost_of_sort();
  store.settle();
  Budget one(0);
  store.keyspace.copy_of(*store.keyspace.find("1"), one);
  EXPECT_NEAR(static_cast<double>(cost_of_sort() - plain) / static_cast<double>(-one.left()), kCount, kCount * 0.1);
}

TEST(PackerTest, ASnapshotKeepsTheValuesWhoseNewBaseItLacks) {
  Store store;
  store.fill(1, 100);
  const Bytes expected = snapshot_of(store.keyspace);
  Cursor cursor(store.keyspace, Measure::packed);
  for (uint64_t i = 0; i < 100; ++i) store.run(txn(put(fmt::format("1/{}", i), document(1, 1000 + i, 1, 2000))));
  store.settle();
  EXPECT_GT(store.keyspace.bytes_held_by_snapshot(), 100 * 100U);
  Bytes bytes;
  while (cursor.next(100, &bytes)) continue;
  EXPECT_TRUE(bytes == expected);
  EXPECT_EQ(store.keyspace.bytes_held_by_snapshot(), 0U);
}

TEST(PackerTest, AReplayPostponesCompressionAsFarAsMemoryAllows) {
  for (const auto& [other_bytes, backlog] : {std::pair(0U, 200'000U), std::pair(1'200'000U, 0U)}) {
    Store store;
    Budget all = Budget::unlimited();
    for (uint64_t i = 0; i < 200; ++i) {
      store.packer.postpone(store.keyspace, store.keyspace.memory_bytes() + other_bytes, 1'600'000);
      store.packer.keep_up(store.keyspace, all);
      store.run(txn(put(std::to_string(i), document(1, i, 0, 2000))));
    }
    EXPECT_NEAR(static_cast<double>(store.backlog()), backlog, 5000);
  }
}

TEST(PackerTest, AnotherWorkloadGetsItsOwnDictionary) {
  Store store;
  store.fill(1, 100);
  store.fill(2, 400);
  EXPECT_GE(store.dictionaries(), 2U);
  EXPECT_LT(store.held("2/399").size, 300U);
  EXPECT_EQ(store.value("1/99"), document(1, 1099, 0, 2000));
}

TEST(PackerTest, ANewWorkloadWastesLittleOfTheLimitBeforeItHasADictionary) {
  Store store;
  store.now.state_bytes_max = 8 << 20;
  store.fill(1, 4000);
  const uint64_t before = store.keyspace.memory_bytes();
  store.fill(2, 4000);
  EXPECT_LT(store.keyspace.memory_bytes(), 2 * before + store.now.state_bytes_max / 50);
}

TEST(PackerTest, RenewedDictionariesCompressAsWellAsTheFormerOnes) {
  Store store;
  for (uint64_t i = 0; i < 4000; ++i)
    store.run(txn(put(fmt::format("{}/{}", i % 5 / 3, i), document(i % 5 / 3, 1000 + i, 0, 2000))));
  for (int i = 0; i < 10; ++i) store.tick();
  const uint64_t before = store.keyspace.memory_bytes(),
                 hash = store.keyspace.values().dictionaries().find(store.held("1/3999").dictionary)->hash();
  store.tick(store.now.options.dictionary_life.ms());
  for (int i = 0; i < 10; ++i) store.tick();
  for (const auto& [number, kept] : store.keyspace.values().dictionaries().all())
    EXPECT_NE(kept.dictionary.hash(), hash);
  EXPECT_LT(store.keyspace.memory_bytes(), before + before / 20);
  EXPECT_EQ(damage_of(store.keyspace), "");
}

TEST(PackerTest, ChangesOfUsersDoNotUseUpTheDictionaries) {
  for (const bool changes_a_writer : {false, true}) {
    Store store;
    store.add_user("ann", {.access = Access::read_write, .key = "a", .range_end = "b"});
    store.enable_users();
    for (int round = 0; round < 80; ++round) {
      const std::string name = std::to_string(round);
      store.run(changes_a_writer
                    ? UsersChange{.kind = Kind::grant_permission, .role = "ann", .permission = {.key = name}}
                    : UsersChange{.kind = Kind::add_role, .role = name});
      store.fill(1, 16, "a" + name);
    }
    EXPECT_LE(store.dictionaries(), changes_a_writer ? 30U : 1U);
    EXPECT_LT(store.held("a791/15").size, 300U);
  }
}

TEST(PackerTest, ACompactionFreesNoMoreThanItMustOfAMixedHistory) {
  for (const bool is_random_first : {false, true}) {
    Store store;
    Random random(1);
    for (uint64_t i = 0; i < 6000; ++i) {
      store.run(txn(put("a", (i < 3000) == is_random_first ? noise(random, 2000) : document(1, 1, i, 20'000))));
    }
    store.settle();
    const uint64_t wanted = store.keyspace.sizes(Measure::packed).history / 10 * 9;
    store.run(CompactRequest{store.keyspace.compaction_for(wanted, Measure::packed)});
    store.keyspace.sweep(6000);
    EXPECT_NEAR(static_cast<double>(store.keyspace.sizes(Measure::packed).history) / static_cast<double>(wanted), 1,
                0.03);
  }
}

TEST(PackerTest, DeletedDataLeavesTheDictionariesUnlessMemoryIsShort) {
  Store store;
  store.fill(1, 8);
  store.fill(2, 8);
  const Bytes secret = document(1, 1000, 0, 2000).substr(100, 100);
  const auto has_secret = [&] { return snapshot_of(store.keyspace).contains(secret); };
  store.run(txn(DeleteRequest{"1/", "10"}));
  store.run(txn(put("x")));
  store.run(CompactRequest{store.keyspace.revision()});
  store.keyspace.sweep(100);
  store.settle();
  ASSERT_TRUE(has_secret());

  store.now.state_bytes_max = store.keyspace.memory_bytes();
  store.tick(store.now.options.dictionary_life.ms());
  store.settle();
  EXPECT_TRUE(has_secret());
  store.now.state_bytes_max = UINT64_MAX;
  store.settle();
  EXPECT_FALSE(has_secret());
  EXPECT_EQ(store.held("2/7").form, Form::alone);
  EXPECT_EQ(store.value("2/7"), document(2, 1007, 0, 2000));
}

TEST(PackerTest, TheSizeOfAValueRevealsNothingThatItsWriterCannotRead) {
  const auto size_of_guess = [](uint64_t secret, bool enables_first, const Permission& permission) {
    Store store;
    store.add_user("eve", permission);
    if (enables_first) store.enable_users();
    store.fill(secret, 100, "secret/");
    if (!enables_first) store.enable_users();
    store.run(txn(put("eve", document(1, 5, 0, 2000))));
    store.settle();
    return store.held("eve").size;
  };
  for (const bool enables_first : {false, true}) {
    const Permission own{.access = Access::read_write, .key = "eve"};
    EXPECT_EQ(size_of_guess(1, enables_first, own), size_of_guess(2, enables_first, own));
  }
  for (const Permission& harmless : {Permission{Access::read, "eve", ""}, Permission{Access::read_write, "a", "z"}}) {
    EXPECT_LT(2 * size_of_guess(1, true, harmless), size_of_guess(2, true, harmless));
  }

  const auto size_of_secret = [](uint64_t guess) {
    Store store;
    store.add_user("eve", {.access = Access::read_write, .key = "eve/", .range_end = "eve0"});
    store.enable_users();
    store.fill(guess, 100, "eve/");
    store.run(txn(put("secret", document(1, 5, 0, 2000))));
    store.settle();
    return store.held("secret").size;
  };
  EXPECT_EQ(size_of_secret(1), size_of_secret(2));

  for (const Access access : {Access::write, Access::read_write}) {
    Store store;
    store.add_user("eve", {.access = access, .key = "a"});
    store.enable_users();
    for (const uint64_t edition : {0U, 1U}) store.run(txn(put("a", document(1, 2, edition, 2000))));
    store.settle();
    EXPECT_EQ(store.held("a", 2).form, access == Access::write ? Form::alone : Form::delta);
  }
}

TEST(PackerTest, WithoutTheBackgroundJobTheWritesBoundTheBacklog) {
  Store store;
  store.now.options.backlog_bytes_max = 100'000;
  store.tick();
  size_t waits = 0;
  for (uint64_t i = 0; i < 500; ++i) {
    for (Budget little(1); !store.packer.keep_up(store.keyspace, little); little = Budget(1)) ++waits;
    ASSERT_LE(store.backlog(), 100'000U);
    store.run(
        txn(put(std::to_string(i), document(1, i, 0, 1000)), put("b" + std::to_string(i), document(1, i, 0, 999))));
  }
  EXPECT_GT(waits, 400U);
}

TEST(PackerTest, AWriteDoesNotWaitForTheWholeBacklogOfAPlainSnapshot) {
  Store store, restarted;
  store.fill(1, 4000);
  restarted.keyspace.clear();
  ASSERT_TRUE(load(restarted.keyspace, snapshot_of(store.keyspace, Measure::plain)));
  const uint64_t loaded = restarted.backlog();
  Budget all = Budget::unlimited();
  for (int64_t i = 0; i <= 100; ++i) {
    ASSERT_TRUE(restarted.packer.keep_up(restarted.keyspace, all));
    const Bytes key = std::to_string(i), value = document(1, 1, 0, 2000);
    const int64_t revision = restarted.keyspace.revision() + 1;
    restarted.keyspace.apply(ChangeFact{revision, "\1", {PutFact{key, value, false, 0, revision, 1}}});
  }
  EXPECT_NEAR(static_cast<double>(loaded - restarted.backlog()), 200'000, 10'000);
}

TEST(PackerTest, NothingWaitsNearTheLimit) {
  Store store;
  store.fill(1, 1000);
  store.now.state_bytes_max = store.keyspace.memory_bytes() / 10 * 11;
  store.run(txn(put("a", document(1, 1, 0, 1000))));
  store.tick(0);
  EXPECT_EQ(store.backlog(), 0U);
}

TEST(PackerTest, TheSizesOfTheHistoryFollowItsCompression) {
  Store store;
  Random random(1);
  for (uint64_t i = 0; i < 1000; ++i) store.run(txn(put("a", document(1, 1, i, 10'000))));
  for (int i = 0; i < 200; ++i) store.run(txn(put("b" + std::to_string(i), Bytes(100'000, 'x'))));
  store.run(txn(put("c", noise(random, 1'000'000))));
  store.run(txn(DeleteRequest{"b", "d"}));
  store.settle();
  const Sizes plain = store.keyspace.sizes(Measure::plain), packed = store.keyspace.sizes(Measure::packed);
  EXPECT_GT(plain.history, 31'000'000U);
  EXPECT_LT(packed.overwritten, 500'000U) << "deleted keys do not count, however well they compress";
  EXPECT_EQ(store.keyspace.compaction_for(packed.history, Measure::packed), -1);
  EXPECT_GT(store.keyspace.compaction_for(packed.history - 1, Measure::packed), 1);

  store.run(txn(put("z")));
  store.run(CompactRequest{store.keyspace.revision()});
  EXPECT_NEAR(static_cast<double>(store.keyspace.settled_bytes()), static_cast<double>(packed.total - packed.history),
              1000);
  store.keyspace.sweep(10'000);
  EXPECT_NEAR(static_cast<double>(store.keyspace.memory_bytes()), static_cast<double>(packed.total - packed.history),
              1000);
}

TEST(PackerTest, APackedSnapshotLoadsWithoutThePlainSize) {
  Store store;
  store.fill(1, 1000);
  Keyspace packed, plain;
  ASSERT_TRUE(load(packed, snapshot_of(store.keyspace, Measure::packed)));
  EXPECT_EQ(packed.memory_bytes(), store.keyspace.memory_bytes());
  ASSERT_TRUE(load(plain, snapshot_of(store.keyspace, Measure::plain)));
  EXPECT_GT(plain.memory_bytes(), store.keyspace.plain_bytes());
  for (const Keyspace* const loaded : {&packed, &plain}) EXPECT_EQ(loaded->digest(), store.keyspace.digest());
}

TEST(PackerTest, SnapshotsAndTheScrubFindDamageInEveryForm) {
  for (const bool is_damaged_first : {false, true}) {
    for (int64_t revision = 2; revision <= 4; ++revision) {
      Store store;
      for (const uint64_t edition : {0U, 1U, 2U}) store.run(txn(put("a", document(1, 2, edition, 2000))));
      if (!is_damaged_first) store.settle();
      store.held("a", revision).bytes[5] ^= 1;
      store.settle();
      EXPECT_NE(damage_of(store.keyspace), "");
      for (const Measure measure : {Measure::plain, Measure::packed}) {
        Bytes bytes;
        Cursor cursor(store.keyspace, measure);
        while (cursor.next(100, &bytes)) {
        }
        EXPECT_FALSE(cursor.intact());
      }
    }
  }
}

// One store packs, takes snapshots and defragments at random times. The other one never packs.
TEST(PackerTest, PackingChangesNoResponseDigestOrSnapshot) {
  for (uint64_t seed = 1; seed <= 30; ++seed) {
    SCOPED_TRACE(seed);
    Random random(seed);
    Store store, model;
    store.now.options = {.sample_bytes = 4 << 10, .dictionary_life = Duration::seconds(100)};
    const auto change = [&] {
      const uint64_t name = random.below(12), edition = random.below(6);
      const Bytes key = std::to_string(name);
      const Bytes value = random.below(10) == 0 ? noise(random, 600) : document(name % 2, name, edition, 200 * name);
      const int64_t revision = model.keyspace.revision() - static_cast<int64_t>(random.below(30));
      RangeRequest range = all_keys(revision);
      range.sort_target = random.below(2) == 0 ? SortTarget::key : SortTarget::value;
      const uint64_t kind = random.below(20);
      TxnRequest request = kind == 0   ? txn(DeleteRequest{key, "", true})
                           : kind == 1 ? txn(PutRequest{.key = key, .ignore_value = true})
                           : kind == 2 ? txn(range)
                                       : txn(PutRequest{.key = key, .value = value, .prev_kv = true});
      if (kind > 16) request.compare = {{CompareResult::less, CompareTarget::value, key, 0, 0, 0, value}};
      std::vector<std::vector<KeyValue>> results;
      for (Store* const one : {&store, &model}) {
        if (kind == 3) one->run(CompactRequest{revision});
        auto& kvs = results.emplace_back();
        for (const OperationResponse& part : one->ask(request).value_or(TxnResponse()).responses) {
          std::visit(
              Overloaded{[&](const RangeResponse& read) { kvs = read.kvs; },
                         [&](const PutResponse& written) { kvs.push_back(written.prev_kv.value_or(KeyValue())); },
                         [&](const DeleteResponse& deleted) { kvs = deleted.prev_kvs; }, [](const auto&) {}},
              part.response);
        }
        one->keyspace.sweep(kind % 4);
      }
      ASSERT_TRUE(results[0] == results[1]);
      ASSERT_EQ(store.keyspace.digest(), model.keyspace.digest());
      store.tick(static_cast<int64_t>(random.below(3000)), static_cast<int64_t>(random.below(40'000)));
      Bytes next;
      if (Budget all = Budget::unlimited(); kind == 4) store.keyspace.defragment(&next, all);
    };

    std::map<uint64_t, Bytes> pieces;
    for (int round = 0; round < 12; ++round) {
      for (uint64_t i = random.below(60); i > 0; --i) change();
      const Bytes expected = snapshot_of(model.keyspace, Measure::plain);
      const Measure measure = round < 4 ? Measure::plain : Measure::packed;
      Bytes bytes;
      {
        Cursor cursor(store.keyspace, measure);
        for (bool more = true; more;) {
          Bytes piece;
          more = cursor.next(
              1000, [&](BytesView records) { piece += records; }, [&](uint64_t name) { return pieces.contains(name); });
          bytes += cursor.piece() == 0 ? piece : pieces.try_emplace(cursor.piece(), piece).first->second;
          for (uint64_t i = random.below(round % 2 == 0 ? 20 : 2); i > 0; --i) change();
        }
        ASSERT_TRUE(cursor.intact());
      }
      ASSERT_TRUE(measure == Measure::packed || bytes == expected);
      Keyspace loaded;
      ASSERT_TRUE(load(loaded, bytes));
      ASSERT_EQ(damage_of(loaded), "");
      ASSERT_TRUE(snapshot_of(loaded, Measure::plain) == expected);
    }
    EXPECT_GT(store.keyspace.values().figures().packed_plain_bytes, 0U);
    store.run(txn(DeleteRequest{"0", "a"}));
    store.run(CompactRequest{store.keyspace.revision() + 1});
    while (store.keyspace.can_sweep()) store.keyspace.sweep(100);
    for (int i = 0; i < 6; ++i) store.tick(store.now.options.dictionary_life.ms());
    EXPECT_EQ(store.keyspace.memory_bytes(), 0U);
  }
}

}  // namespace packer_test
}  // namespace conclave::keys
