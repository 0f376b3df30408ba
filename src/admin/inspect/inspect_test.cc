#include "admin/inspect/inspect.h"

#include <filesystem>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <stdlib.h>

#include "storage/segments/journal_format.h"

namespace conclave::cli {
namespace {

using testing::HasSubstr;

class Inspect : public testing::Test {
 protected:
  Inspect() {
    char pattern[] = "/tmp/conclave-inspect-XXXXXX";
    directory = mkdtemp(pattern);
    out = tmpfile();
  }
  ~Inspect() override {
    fclose(out);
    std::filesystem::remove_all(directory);
  }
  std::string printed() {
    std::string text(static_cast<size_t>(ftell(out)), '\0');
    EXPECT_EQ(fseek(out, 0, SEEK_SET), 0);
    text.resize(fread(text.data(), 1, text.size(), out));
    return text;
  }
  std::string directory;
  FILE* out = nullptr;
};

TEST_F(Inspect, MissingPaths) {
  EXPECT_EQ(inspect_journal_command({.path = directory + "/none"}, out, out), kUnreadable);
  EXPECT_EQ(inspect_snapshot_command({.path = directory + "/none"}, out, out), kUnreadable);
  EXPECT_THAT(printed(), HasSubstr("/none: there is no such file"));
}

// What holds no journal is not clean: whoever mistypes the path would trust a backup that nobody has read.
TEST_F(Inspect, WhereNoJournalIsNothingIsClean) {
  std::filesystem::create_directory(directory + "/journal");
  fclose(fopen((directory + "/notes").c_str(), "w"));
  for (const char* name : {"", "/journal", "/notes"}) {
    EXPECT_EQ(inspect_journal_command({.path = directory + name}, out, out), kUnreadable) << name;
  }
  EXPECT_EQ(inspect_snapshot_command({.path = directory}, out, out), kUnreadable);
  const std::string text = printed();
  EXPECT_THAT(text, HasSubstr("/journal: there is no journal in this directory"));
  EXPECT_THAT(text, HasSubstr("/notes: is not a journal file"));
  EXPECT_THAT(text, HasSubstr(": is a directory: give the path of a snapshot file in it"));
  EXPECT_THAT(text, testing::Not(HasSubstr("clean")));
}

TEST_F(Inspect, ASegmentIsShownWithTheEngineThatWroteIt) {
  std::filesystem::create_directory(directory + "/journal");
  FILE* file = fopen((directory + "/journal/segment-0000000000000001").c_str(), "w");
  const Bytes header = storage::encode_segment_header({.engine = EngineNumber{2}, .number = 1});
  ASSERT_EQ(fwrite(header.data(), 1, header.size(), file), header.size());
  fclose(file);
  inspect_journal_command({.path = directory}, out, out);
  EXPECT_THAT(printed(), HasSubstr("segment journal/segment-0000000000000001 number=1 size=4096 live engine=Raft\n"));
}

TEST_F(Inspect, JsonForPrograms) {
  std::filesystem::create_directory(directory + "/journal");
  FILE* file = fopen((directory + "/journal/segment-0000000000000001").c_str(), "w");
  const Bytes header = storage::encode_segment_header({.engine = EngineNumber{2}, .number = 1});
  ASSERT_EQ(fwrite(header.data(), 1, header.size(), file), header.size());
  fclose(file);
  const int code = inspect_journal_command({.path = directory, .json = true}, out, out);
  EXPECT_THAT(printed(), testing::AllOf(testing::StartsWith(code == kClean ? "{\"clean\":true," : "{\"clean\":false,"),
                                        HasSubstr("\"segments\":1,\"batches\":0,"), testing::EndsWith("]}\n")));
  EXPECT_EQ(fseek(out, 0, SEEK_SET), 0);
  inspect_journal_command({.path = directory, .records = true, .json = true}, out, out);
  EXPECT_THAT(printed(), testing::StartsWith(
                             R"({"kind":"segment","path":"journal/segment-0000000000000001","number":1,"size":4096,)"
                             R"("standing":"live","engine":"Raft"})"
                             "\n{\"clean\":"));
}

TEST_F(Inspect, AFileThatIsNoSnapshotIsDamage) {
  const std::string path = directory + "/snapshot-x";
  FILE* file = fopen(path.c_str(), "w");
  for (int i = 0; i < 1000; ++i) fputs("not a snapshot at all ", file);
  fclose(file);
  EXPECT_EQ(inspect_snapshot_command({.path = path}, out, out), kDamaged);
  EXPECT_THAT(printed(), HasSubstr("corrupt"));
  EXPECT_EQ(fseek(out, 0, SEEK_SET), 0);
  EXPECT_EQ(inspect_snapshot_command({.path = path, .json = true}, out, out), kDamaged);
  EXPECT_THAT(printed(), testing::StartsWith("{\"clean\":false,\"problem\":\""));
}

}  // namespace
}  // namespace conclave::cli
