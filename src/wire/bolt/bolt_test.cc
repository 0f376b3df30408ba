// tests/system/etcd_snapshot_test.py checks both directions against etcd itself.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <map>

#include "base/random.h"
#include "wire/bolt/layout.h"
#include "wire/bolt/reader.h"
#include "wire/bolt/sha256.h"
#include "wire/bolt/writer.h"

namespace conclave::bolt {
namespace {

using Records = std::map<Bytes, Bytes>;

Records records(int count, size_t value_bytes) {
  Records all;
  for (int i = 0; i < count; ++i) all[number_key(i)] = Bytes(value_bytes, static_cast<char>(i));
  return all;
}

Bytes file_of(const Records& all) {
  Writer writer;
  writer.end_bucket("empty");
  for (const auto& [key, value] : all) writer.add(key, value);
  writer.end_bucket("full");
  const Bytes head = writer.finish();
  Bytes file = head + writer.take();
  EXPECT_EQ(file.size(), writer.size());
  return file;
}

Result<Records> read_all(BytesView file, BytesView bucket = "full") {
  const auto reader = Reader::open(file);
  if (!reader) return std::unexpected(reader.error());
  Records all;
  const auto found = reader->read_bucket(bucket, [&](BytesView key, BytesView value) -> Result<> {
    all.emplace(key, value);
    return {};
  });
  if (!found) return std::unexpected(found.error());
  return all;
}

TEST(BoltTest, TreesOfEveryHeightAreReadBack) {
  for (const int leaves : {0, 1, 2, 100, 101, 102, 103, 202, 10'203}) {
    const Records all = records(leaves, 12'100);
    const Bytes file = file_of(all);
    EXPECT_TRUE(read_all(file) == all) << leaves;
    EXPECT_TRUE(read_all(file, "empty") == Records());
  }
  const Records large = records(3, 100'000), small = records(5000, 1);
  EXPECT_TRUE(read_all(file_of(large)) == large && read_all(file_of(small)) == small);
}

TEST(BoltTest, PaddingTakesLittleOfTheFile) {
  for (const size_t bytes : {2100U, 6200U, 8200U, 16'500U, 33'000U}) {
    EXPECT_LT(file_of(records(1000, bytes)).size(), 1000 * bytes * 11 / 10) << bytes;
  }
}

TEST(BoltTest, DamageAndTruncationAreNamed) {
  Bytes file = file_of(records(100, 1000));
  Sha256 hash;
  hash.add(file);
  file += hash.finish();
  EXPECT_TRUE(Reader::open(file)->has_checksum());
  EXPECT_THAT(read_all(file.substr(0, 10 * Writer::kPageBytes)).error().message, testing::HasSubstr("truncated"));
  EXPECT_THAT(read_all(file.substr(1)).error().message, testing::HasSubstr("not an etcd snapshot"));
  file[20'000] ^= 1;
  EXPECT_THAT(read_all(file).error().message, testing::HasSubstr("checksum"));
}

TEST(BoltTest, DamagedPagesYieldNoMoreThanTheFileHas) {
  const Bytes intact = file_of(records(12, 5000));
  Random random(1);
  int refused = 0;
  for (int round = 0; round < 3000; ++round) {
    Bytes file = intact;
    file[random.below(file.size() / Writer::kPageBytes) * Writer::kPageBytes + random.below(80)] =
        static_cast<char>(random.below(32));
    size_t bytes = 0;  // A record that is visited twice counts twice.
    const auto count = [&](BytesView key, BytesView value) -> Result<> {
      bytes += key.size() + value.size();
      return {};
    };
    const auto reader = Reader::open(file);
    refused += reader && reader->read_bucket("full", count) ? 0 : 1;
    ASSERT_LE(bytes, file.size());
  }
  EXPECT_GT(refused, 100);
}

}  // namespace
}  // namespace conclave::bolt
