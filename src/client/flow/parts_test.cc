// The seat, the disk and the streams of a process, each by itself.
#include <map>

#include "client/chubby/testing/fake.h"
#include "client/flow/disk.h"
#include "client/flow/history.h"
#include "client/flow/sealed_stream.h"
#include "client/flow/seat.h"
#include "env/testing/fakes.h"

namespace conclave::flow::parts_test {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

// --- the seat

class SeatTest : public chubby::FakeTest {
 protected:
  std::unique_ptr<Seat> take(chubby::LockService& service, const std::string& who, uint64_t place) {
    auto seat = std::make_unique<Seat>(
        service, Seat::Taker{.flow = "/flows/words", .name = "count", .place = place, .where = who},
        Seat::Hear{.taken =
                       [this, who](const Result<uint64_t>& life) {
                         log.push_back(who + (life ? " has it" : ": " + life.error().message));
                       },
                   .lost = [this, who] { log.push_back(who + " has lost it"); },
                   .record = [](const chubby::Outcome<chubby::Contents>&) {}});
    seat->take();
    settle();
    return seat;
  }
};

TEST_F(SeatTest, WhoComesBackToItsDirectoryNeedNotWaitForTheEndOfItsSession) {
  const auto killed = take(a, "first", 7);
  const auto back = take(b, "second", 7);
  EXPECT_THAT(log, ElementsAre("first has it", "first has lost it", "second has it"));
}

TEST_F(SeatTest, AnotherDirectoryIsRefusedAndToldWhereTheProcessRuns) {
  auto first = take(a, "first", 7);
  EXPECT_THAT(take(b, "second", 8), testing::NotNull());
  EXPECT_THAT(log, ElementsAre("first has it",
                               HasSubstr("second: the process `count` of /flows/words is already running at first")));
  first.reset();
  log.clear();
  const auto later = take(b, "second", 8);
  EXPECT_THAT(log, ElementsAre("second has it"));
}

// --- the disk

class DiskTest : public testing::Test {
 protected:
  static Input input(uint64_t position) {
    return {.position = Index(position), .from = "split", .number = position, .bytes = Blob("word")};
  }
  Result<std::unique_ptr<Disk>> open(const Name& name) { return Disk::open(world.host(1).env(), "/flows/words", name); }
  void again() {
    world.host(1).crash();
    world.host(1).restart();
  }

  sim::World world{3};
};

TEST_F(DiskTest, ADirectoryBelongsToOneProcess) {
  const uint64_t place = open("count").value()->owner().place;
  again();
  EXPECT_THAT(open("sum").error().message, HasSubstr("belongs to the process `count` of /flows/words"));
  EXPECT_EQ(open("count").value()->owner().place, place);
}

TEST_F(DiskTest, WithoutAJournalThereIsNothingToRepeat) {
  EXPECT_FALSE(open("count").value()->has_run());
  EXPECT_THAT(read_history(world.host(1).env().files).error().message, HasSubstr("in `log` mode"));
}

TEST_F(DiskTest, InputsThatAreMissingAreNotPassedOver) {
  {
    const auto disk = open("count").value();
    ASSERT_TRUE(disk->recover());
    int synced = 0;
    disk->append({input(1), input(2)}, [&] { ++synced; });
    disk->append({input(4)}, [&] { ++synced; });
    world.run_for(Duration::seconds(1));
    EXPECT_EQ(synced, 2);
  }
  again();
  EXPECT_THAT(open("count").value()->recover().error().message, HasSubstr("lacks inputs 3 to 3"));
  EXPECT_THAT(read_history(world.host(1).env().files).error().message, HasSubstr("lacks inputs 3 to 3"));
}

TEST_F(DiskTest, APartialCheckpointIsRemovedAtTheNextStart) {
  env::Files& files = world.host(1).env().files;
  for (const char* name : {"checkpoint-0.7.new", "notes.new"}) {
    ASSERT_TRUE(files.open(name, env::Files::Open::create_or_truncate));
  }
  ASSERT_TRUE(open("count"));
  EXPECT_FALSE(files.exists("checkpoint-0.7.new").value());
  EXPECT_TRUE(files.exists("notes.new").value());
}

TEST_F(DiskTest, ACheckpointTakesThePlaceOfTheInputsBeforeIt) {
  Checkpoint checkpoint;
  checkpoint.id = {.era = 0, .number = 5};
  checkpoint.state.name = "count";
  checkpoint.state.position = Index(2);
  checkpoint.program = Blob("2");
  {
    const auto disk = open("count").value();
    ASSERT_TRUE(disk->recover());
    disk->append({input(1), input(2), input(3)}, [] {});
    disk->save(checkpoint, [&] { disk->keep({.behind = Index(2), .checkpoints = {checkpoint.id}}); });
    world.run_for(Duration::seconds(1));
  }
  again();
  const auto found = open("count").value()->recover();
  ASSERT_TRUE(found);
  EXPECT_EQ(found->checkpoint, checkpoint);
  EXPECT_THAT(found->inputs, ElementsAre(input(3)));
  const auto history = read_history(world.host(1).env().files);
  ASSERT_TRUE(history);
  EXPECT_EQ(history->checkpoint, checkpoint);
  EXPECT_THAT(history->inputs, ElementsAre(input(3)));
}

// --- streams

// One end of a connection, whose bytes the test passes on.
class End final : SealedStream::Owner {
 public:
  End(bool is_dialled, const Bytes& key, char greeting)
      : sealing_{.cipher = wire::seal::Cipher(key),
                 .nonces = wire::seal::Nonces(Bytes(wire::seal::kNonceBytes, greeting))},
        stream(*this, sealing_, std::make_unique<env::FakeStream>(pipe, env::Address{}), is_dialled,
               Bytes(SealedStream::kGreetingBytes, greeting)) {}

  // What it has written since the last time.
  Bytes written() { return std::exchange(pipe->received, {}); }
  void read(BytesView bytes) const { pipe->handler->on_data(bytes); }

  std::vector<std::string> log;
  const std::shared_ptr<env::Pipe> pipe = std::make_shared<env::Pipe>();

 private:
  void on_open(SealedStream& /*stream*/) override { log.emplace_back("open"); }
  bool on_message(SealedStream& /*stream*/, PeerMessage message) override {
    log.emplace_back(std::get<Data>(message).bytes.view());
    return true;
  }
  void on_closed(SealedStream& /*stream*/, const Error& /*reason*/) override { log.emplace_back("closed"); }

  SealedStream::Sealing sealing_;

 public:
  SealedStream stream;
};

PeerMessage data(const char* text) {
  return Data{.number = 1, .bytes = Blob(Bytes(text))};
}

class StreamTest : public testing::Test {
 protected:
  static constexpr char kKey[] = "0123456789abcdef0123456789abcdef";
  void greet(End& one, End& other) {
    const Bytes first = one.written(), second = other.written();
    one.read(second);
    other.read(first);
  }
  End dialler{true, kKey, 'd'}, dialled{false, kKey, 'a'};
};

TEST_F(StreamTest, FramesPassInBothDirections) {
  greet(dialler, dialled);
  dialler.stream.send(data("there"));
  dialled.read(dialler.written());
  dialled.stream.send(data("and back"));
  dialler.read(dialled.written());
  EXPECT_THAT(dialled.log, ElementsAre("open", "there"));
  EXPECT_THAT(dialler.log, ElementsAre("open", "and back"));
}

TEST_F(StreamTest, AFrameThatIsRepeatedLeftOutOrSentBackIsRefused) {
  greet(dialler, dialled);
  dialler.stream.send(data("one"));
  const Bytes one = dialler.written();
  dialler.read(one);
  EXPECT_THAT(dialler.log, ElementsAre("open", "closed"));
  dialled.read(one);
  dialled.read(one);
  EXPECT_THAT(dialled.log, ElementsAre("open", "one", "closed"));
}

TEST_F(StreamTest, AFrameOfAnotherConnectionIsRefused) {
  End later{false, kKey, 'b'};
  const Bytes greeting = dialler.written();
  dialler.read(dialled.written());
  dialler.stream.send(data("one"));
  later.read(greeting + dialler.written());
  EXPECT_THAT(later.log, ElementsAre("open", "closed"));
}

TEST_F(StreamTest, OnceClosedItIsSilent) {
  dialled.stream.close();
  greet(dialler, dialled);
  EXPECT_THAT(dialled.log, IsEmpty());
}

TEST_F(StreamTest, AnotherKeyIsRefused) {
  End stranger{true, Bytes(wire::seal::kKeyBytes, 'k'), 's'};
  greet(stranger, dialled);
  stranger.stream.send(data("one"));
  dialled.read(stranger.written());
  EXPECT_THAT(dialled.log, ElementsAre("open", "closed"));
}

}  // namespace
}  // namespace conclave::flow::parts_test
