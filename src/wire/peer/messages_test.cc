// The messages of all channels: as released, there and back, and nothing else.
#include <fmt/format.h>
#include <functional>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <string>
#include <vector>

#include "base/random.h"
#include "env/channel.h"
#include "wire/peer/digest_messages.h"
#include "wire/peer/engine_message.h"
#include "wire/peer/figure_messages.h"
#include "wire/peer/introduction.h"
#include "wire/peer/request_messages.h"
#include "wire/peer/sign_messages.h"
#include "wire/peer/snapshot_messages.h"
#include "wire/peer/vitals.h"
#include "wire/peer/witness_messages.h"

namespace conclave::wire::peer {
namespace {

using consensus::Ballot;
using consensus::EntryKind;
using testing::HasSubstr;

// What a frame holds, written anew; or why it cannot be read.
using Reread = std::function<Result<Bytes>(BytesView)>;

template <class Message>
Reread by(Result<Message> (*decode)(BytesView)) {
  return [decode](BytesView frame) -> Result<Bytes> {
    const auto message = decode(frame);
    if (!message) return std::unexpected(message.error());
    return std::visit([](const auto& body) { return encode(body); }, *message);
  };
}

Result<Bytes> reread_engine(BytesView frame) {
  const auto message = decode_engine_message(frame);
  if (!message) return std::unexpected(message.error());
  return encode_engine_message(*message);
}

const Reread kRequests = by(decode_request_message), kSigns = by(decode_sign_message),
             kSnapshots = by(decode_snapshot_message), kMembers = by(decode_member_message),
             kFigures = by(decode_figure_message), kDigests = by(decode_digest_message);

struct Sample {
  Reread reread;
  Bytes frame;
  std::string released;  // the same, as the first release wrote it
};

std::vector<Sample> samples() {
  consensus::Message engine{.type = 7, .header = "header", .entries = {}};
  engine.entries.push_back({Index(3), Ballot{258, ReplicaId(2)}, EntryKind::transaction, Blob("payload")});
  engine.entries.push_back({Index(1ull << 40), Ballot{1, ReplicaId(255)}, EntryKind::noop, Blob()});
  return {
      {reread_engine, encode_engine_message(engine),
       "02000706686561646572020382020201077061796c6f616480808080802001ff0000"},
      {kRequests, encode(Forward{Epoch(5), 99, 1, 1, {{ForwardKind::request, 12, "r"}, {ForwardKind::sync, 13, ""}}}),
       "0201056300000000000000010102000c0172010d00"},
      {kRequests,
       encode(Answers{Epoch(5), 99, {{12, "out", Zxid(Epoch(5), 4), Index(0)}, {13, "", Zxid(), Index(77)}}}),
       "0202056300000000000000020c036f75748480808050000d00004d"},
      {kSigns, encode(Touches{~uint64_t{0}, {SessionId(-1), SessionId(1)}}),
       "0203ffffffffffffffff02ffffffffffffffff0100000000000000"},
      {kSnapshots, encode(SnapshotOffer{CellId(9), Index(10), Ballot{3, ReplicaId(1)}, Zxid(Epoch(3), 1), -5, 1 << 20}),
       "020409000000000000000a0301818080803009808040"},
      {kSnapshots, encode(SnapshotPull{Index(10), 4096}), "02050a8020"},
      {kSnapshots, encode(SnapshotChunk{Index(10), 4096, "bytes"}), "02060a8020056279746573"},
      {kSnapshots, encode(SnapshotRange{Index(10), 4096, 5}), "02300a802005"},
      {kSnapshots, encode(SnapshotBusy{Index(10)}), "02310a"},
      {kMembers, encode(Suspicion{ReplicaId(3)}), "021303"},
      {kSigns, encode(TouchesHeard{7}), "02070700000000000000"},
      {kSigns, encode(TouchesPartlyHeard{7, {SessionId(5)}}), "02500700000000000000010500000000000000"},
      {kSigns, encode(Renewals{7, {-2}}), "0251070000000000000001feffffffffffffff"},
      {kSigns, encode(Renewed{7, {60}}), "02520700000000000000013c00000000000000"},
      {kMembers,
       encode(Introduction{1,
                           ~uint64_t{0},
                           consensus::DiskId(5),
                           true,
                           {{ReplicaId(1)}, {ReplicaId(3), false}},
                           {{kLockService, {"host", 2200}}}}),
       "02080100000000000000ffffffffffffffff05000000000000000102010100000000000000000300000000000000000004686f7374980"
       "8"},
      {kMembers, encode(Rank{3}), "021003000000"},
      {kMembers, encode(Credentials{CellUid(1), 2, consensus::DiskId(3), Index(4), consensus::DiskId(5), Index(6), 7}),
       "0211010000000000000002000000000000000300000000000000040000000000000005000000000000000600000000000000"
       "0700000000000000"},
      {kFigures, encode(FiguresAsked{7, "cell"}), "016007000000000000000463656c6c"},
      {kFigures, encode(FiguresTold{7, "{}"}), "01610700000000000000027b7d"},
      {kDigests, encode(DigestReport{{{Index(8), 1}, {Index(9), 2}}}), "017002080100000000000000090200000000000000"},
      {kDigests, encode(StateWanted{Index(300)}), "0171ac02"},
      {[](BytesView frame) -> Result<Bytes> {
         const auto vitals = decode_vitals(frame);
         if (!vitals) return std::unexpected(vitals.error());
         return encode(*vitals);
       },
       encode(Vitals{admin::Ailment::disk_full, true, true, false, true, Duration::millis(5), 6, 7, {ReplicaId(8)}}),
       "0190020101000105000000060000000000000007000000000000000108"},
  };
}

std::string hex(BytesView bytes) {
  std::string out;
  for (const char byte : bytes) out += fmt::format("{:02x}", static_cast<uint8_t>(byte));
  return out;
}

TEST(PeerMessages, AreAsTheFirstReleaseWroteThem) {
  for (const Sample& sample : samples()) EXPECT_EQ(hex(sample.frame), sample.released);
}

// To replicas of earlier releases they do not go (env::kKnowsFrontEnds).
TEST(PeerMessages, AnIntroductionHasFrontEndsThatThisBuildDoesNotKnow) {
  const Introduction plain{.call = 1, .disk = consensus::DiskId(5), .front_ends = {{kLockService, {"host", 2200}}}};
  Introduction introduction = plain;
  introduction.front_ends["queue"] = {"a", 2};
  introduction.front_ends["table"] = {"b", 3};
  const Bytes frame = encode(introduction);
  EXPECT_EQ(hex(frame), hex(encode(plain)) +
                            "02"
                            "057175657565"
                            "0161"
                            "0200"
                            "057461626c65"
                            "0162"
                            "0300");
  const auto again = decode_member_message(frame);
  ASSERT_TRUE(again) << again.error().message;
  EXPECT_EQ(std::get<Introduction>(*again).front_ends, introduction.front_ends);
  EXPECT_FALSE(decode_member_message(encode(plain) + '\0')) << "none are left out";
}

TEST(PeerMessages, TheMarksOfAReportAreFewAndInOrder) {
  EXPECT_FALSE(decode_digest_message(encode(DigestReport{{{Index(9), 1}, {Index(9), 2}}})));
  DigestReport report;
  while (report.marks.size() < DigestReport::kMarksMax) report.marks.push_back({Index(report.marks.size()), 1});
  EXPECT_TRUE(decode_digest_message(encode(report)));
  report.marks.push_back({Index(1000), 1});
  EXPECT_FALSE(decode_digest_message(encode(report)));
}

TEST(PeerMessages, VitalsEndWithTheOptionalFieldsThatAreSet) {
  const std::string first = hex(encode(Vitals()));
  for (const auto& [vitals, rest] :
       {std::pair(Vitals{.refuses_clients = true}, "01"),
        std::pair(Vitals{.keyspace_bytes = 9, .memory_limit = 10}, "0009000000000000000a00000000000000"),
        std::pair(Vitals{.refuses_clients = true, .keyspace_bytes = 9}, "0109000000000000000000000000000000")}) {
    EXPECT_EQ(hex(encode(vitals)), first + rest);
    EXPECT_EQ(decode_vitals(encode(vitals)).value(), vitals);
  }
}

TEST(PeerMessages, ARangeIsAtMostOneChunk) {
  EXPECT_TRUE(decode_snapshot_message(encode(SnapshotRange{Index(1), 0, kSnapshotChunkBytesMax})));
  EXPECT_FALSE(decode_snapshot_message(encode(SnapshotRange{Index(1), 0, kSnapshotChunkBytesMax + 1})));
  EXPECT_FALSE(decode_snapshot_message(encode(SnapshotRange{Index(1), 0, 0})));
}

TEST(PeerMessages, SurviveTheWire) {
  for (const Sample& sample : samples()) {
    const auto again = sample.reread(sample.frame);
    ASSERT_TRUE(again) << again.error().message;
    EXPECT_EQ(*again, sample.frame);  // the encoding is canonical, so equal bytes mean equal messages
  }
}

TEST(PeerMessages, EveryCutIsRefused) {
  for (const Sample& sample : samples()) {
    for (size_t size = 0; size < sample.frame.size(); ++size) {
      EXPECT_FALSE(sample.reread(BytesView(sample.frame).substr(0, size))) << sample.released << " cut to " << size;
    }
    EXPECT_FALSE(sample.reread(sample.frame + "x")) << "trailing bytes";
  }
}

TEST(PeerMessages, AnotherVersionAndOtherTypesAreNamed) {
  for (Sample& sample : samples()) {
    const auto known = static_cast<uint8_t>(sample.frame[1]);
    sample.frame[1] = static_cast<char>(known == 0 ? 1 : 0);  // of another channel
    EXPECT_THAT(sample.reread(sample.frame).error().message, HasSubstr("unknown type"));
    sample.frame[0] = 9;
    EXPECT_EQ(sample.reread(sample.frame).error().kind, ErrorKind::unsupported);
  }
}

TEST(PeerMessages, RandomBytesNeverCrash) {
  Random random(1);
  const std::vector<Sample> known = samples();
  for (int round = 0; round < 20000; ++round) {
    const Sample& sample = known[random.below(known.size())];
    Bytes frame = sample.frame.substr(0, 2);
    for (uint64_t n = random.below(64); n > 0; --n) frame.push_back(static_cast<char>(random.u64()));
    (void)sample.reread(frame);
  }
}

TEST(PeerMessages, ThoseAboutWitnessesGoThereAndBackAndEveryCutIsRefused) {
  const Reread witnesses = by(decode_witness_message);
  for (const Bytes& frame : {encode(CommittedOnDisk{Index(300)}), encode(LogTooShort{Index(300)}),
                             encode(LogStart{Index(300), Ballot{3, ReplicaId(1)}, "members"})}) {
    EXPECT_EQ(witnesses(frame).value_or("refused"), frame);
    for (size_t n = 0; n < frame.size(); ++n) EXPECT_FALSE(witnesses(BytesView(frame).substr(0, n))) << n;
  }
}

TEST(PeerMessages, AnIntroductionTellsOfWitnessesBehindAllElse) {
  const Introduction plain{.founders = {{.id = ReplicaId(1)}, {.id = ReplicaId(3)}}};
  Introduction introduction = plain;
  introduction.witness = introduction.founders.back().witness = true;
  EXPECT_EQ(encode(introduction), encode(plain) + Bytes("\0\1\1\3", 4));
  const auto read = std::get<Introduction>(decode_member_message(encode(introduction)).value());
  EXPECT_TRUE(read.witness);
  EXPECT_EQ(read.founders, introduction.founders);
  EXPECT_FALSE(decode_member_message(encode(plain) + Bytes("\0\1\1\2", 4))) << "no founder";
}

}  // namespace
}  // namespace conclave::wire::peer
