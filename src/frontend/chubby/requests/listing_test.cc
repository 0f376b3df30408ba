// CH-47: a listing in parts is one message.
#include "frontend/chubby/requests/listing.h"

#include <gtest/gtest.h>

namespace conclave::frontend::chubby {
namespace {

wire::Reply answer(Listing& listing) {
  Bytes bytes;
  for (const Bytes& piece : listing.take()) bytes += piece;
  wire::Reply reply;
  const auto decode = [&](BytesView message) {
    reply = wire::decode_server_message(message)->reply();
    return true;
  };
  EXPECT_TRUE(FrameReader(1 << 20).feed(bytes, decode));
  return reply;
}

Listing::Source numbers_below(size_t end) {
  return [end, next = size_t{0}](wire::Reply& part, Budget&) mutable {
    wire::Directory& directory = *part.mutable_directory();
    for (size_t n = 0; n < Listing::kEntriesOfPart && next < end; ++n, ++next) {
      if (next == 1001) continue;  // it has gone
      wire::Directory::Entry& entry = *directory.add_entries();
      entry.set_name(std::to_string(next));
      entry.mutable_stat()->set_length(entry.name().size() + 3);
    }
    return next == end;
  };
}

TEST(ListingTest, PartsAreOneMessage) {
  Listing listing(42, numbers_below(2 * Listing::kEntriesOfPart + 7));
  Budget budget = Budget::unlimited();
  size_t parts = 1;
  while (!listing.go_on(budget)) ++parts;
  EXPECT_EQ(parts, 3u);
  const wire::Reply reply = answer(listing);
  EXPECT_EQ(reply.number(), 42u);
  ASSERT_EQ(reply.directory().entries_size(), 2006);
  EXPECT_EQ(reply.directory().entries(1001).name(), "1002");
  EXPECT_EQ(reply.directory().entries(2005).stat().length(), 7u);
}

TEST(ListingTest, AnEmptyDirectoryHasAnAnswer) {
  Listing listing(7, numbers_below(0));
  Budget budget(1);
  EXPECT_TRUE(listing.go_on(budget));
  const wire::Reply reply = answer(listing);
  EXPECT_TRUE(reply.has_directory());
  EXPECT_EQ(reply.directory().entries_size(), 0);
}

}  // namespace
}  // namespace conclave::frontend::chubby
