#include "storage/peer_progress.h"

#include <gtest/gtest.h>

#include "env/whole_file.h"
#include "storage/testing/files.h"

namespace conclave::storage {
namespace peer_progress_test {

TEST(PeerProgress, IsReadBackAndEveryDamageIsFound) {
  testing::MemoryFiles files;
  EXPECT_TRUE(read_peer_progress(files).value().empty());
  PeerProgress progress;
  for (uint64_t id = 1; id <= 255; ++id) {
    progress[ReplicaId(static_cast<uint8_t>(id))] = {.disk = consensus::DiskId(~id), .holds = Index(id << 40)};
  }
  ASSERT_TRUE(save_peer_progress(files, progress));
  EXPECT_EQ(read_peer_progress(files).value(), progress);

  const Bytes whole = files.open(kPeerProgressFile, env::Files::Open::read_only).value()->read_at(0, 8192).value();
  for (size_t at = 0; at < whole.size(); at += 7) {
    Bytes damaged = whole;
    damaged[at] = static_cast<char>(damaged[at] ^ 1);
    for (const Bytes& bytes : {damaged, whole.substr(0, at)}) {
      ASSERT_TRUE(env::write_whole(files, kPeerProgressFile, bytes));
      EXPECT_FALSE(read_peer_progress(files)) << at;
    }
  }
}

}  // namespace peer_progress_test
}  // namespace conclave::storage
