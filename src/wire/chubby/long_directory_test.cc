#include "wire/chubby/long_directory.h"

#include <gtest/gtest.h>

namespace conclave::wire::chubby::long_directory_test {
namespace {

ServerMessage listing(uint64_t entries) {
  ServerMessage message;
  message.mutable_reply()->set_number(300);
  message.mutable_reply()->set_cacheable(true);
  Directory& directory = *message.mutable_reply()->mutable_directory();
  for (uint64_t n = 0; n < entries; ++n) {
    Directory::Entry& entry = *directory.add_entries();
    entry.set_name("name" + std::to_string(n));
    if (n % 2 == 0) entry.mutable_stat()->set_length(n);
  }
  return message;
}

TEST(LongDirectory, TheMessageAndItsEntriesAreTogetherWhatWasSent) {
  for (const uint64_t entries : {0u, 10u, 5000u}) {
    const Bytes sent = listing(entries).SerializeAsString();
    LongDirectory rest;
    ServerMessage message = decode_lazily(sent, &rest).value();
    EXPECT_EQ(rest.size(), entries == 5000 ? entries : 0);
    rest.for_each([&](const auto& entry) { *message.mutable_reply()->mutable_directory()->add_entries() = entry; });
    EXPECT_EQ(message.SerializeAsString(), sent);
  }
}

TEST(LongDirectory, TheMessagesOfOneFrameAreMerged) {
  ServerMessage more = listing(3000);
  more.mutable_reply()->clear_number();
  const Bytes frame = listing(2000).SerializeAsString() + more.SerializeAsString();
  LongDirectory rest;
  EXPECT_EQ(decode_lazily(frame, &rest)->reply().number(), 300u);
  EXPECT_EQ(rest.size(), 5000u);
}

TEST(LongDirectory, OtherLongMessagesAreDecodedWhole) {
  ServerMessage sent;
  sent.mutable_reply()->set_message(std::string(100'000, 'x'));
  LongDirectory rest;
  EXPECT_EQ(decode_lazily(sent.SerializeAsString(), &rest)->reply().message(), sent.reply().message());
}

TEST(LongDirectory, AMalformedEntryIsAnError) {
  Bytes sent = listing(5000).SerializeAsString();
  LongDirectory rest;
  EXPECT_FALSE(decode_lazily(BytesView(sent).substr(0, sent.size() - 1), &rest));
  sent[sent.find("name2500") - 1] = 100;
  EXPECT_FALSE(decode_lazily(sent, &rest));
}

}  // namespace
}  // namespace conclave::wire::chubby::long_directory_test
