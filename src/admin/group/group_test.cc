// The commands on groups, over the fake.
#include "admin/group/group.h"

#include "client/chubby/testing/fake.h"
#include "group/record.h"

namespace conclave::cli::group_commands_test {
namespace {

using namespace chubby;
using testing::HasSubstr;

group::View view(uint64_t number) {
  return {.number = number,
          .members = {{.who = {.id = group::MemberId(1), .name = "web-1", .address = "a:1"}, .number = 9, .since = 1}},
          .former = {},
          .order = 5,
          .key = Bytes(group::kKeyBytes, 'k')};
}

class GroupCommands : public FakeTest, public Run {
 protected:
  LockService& service() override { return a; }
  env::Executor& executor() override { return FakeTest::executor; }
  bool json() const override { return false; }
  bool terminal() const override { return false; }
  void print(std::string_view text) override { out += text; }
  void complain(std::string_view text) override { errors += std::string(text) + "\n"; }
  void reached() override {}
  void finish(int code) override {
    EXPECT_EQ(code_, -1) << "finished twice";
    code_ = code;
  }

  template <class Command>
  int run(Command command) {
    out.clear();
    errors.clear();
    code_ = -1;
    command();
    settle();
    return code_;
  }
  int list() {
    return run([&] { run_group_list(*this); });
  }
  int show(const std::string& name) {
    return run([&] { run_group_show(*this, name); });
  }
  int forget(const ListedGroup& read) {
    return run([&] { run_group_forget(*this, read, Bytes(group::kKeyBytes, 'n')); });
  }
  std::optional<ListedGroup> read(const std::string& name) {
    std::optional<ListedGroup> found;
    run([&] { read_group(*this, name, [&](ListedGroup one) { found = std::move(one); }); });
    return found;
  }
  void put(const std::string& path, const Bytes& contents) {
    if (path != group::kDirectory) put(group::kDirectory, {});
    const auto opened = open(b, path,
                             {.mode = kReadWrite,
                              .creation = Creation::if_missing,
                              .directory = path == group::kDirectory,
                              .contents = contents});
    ASSERT_TRUE(opened) << path;
    if (!opened->created && !opened->stat.directory) b.set_contents(opened->handle, contents, {}, nullptr);
    settle();
  }

  std::string out, errors;

 private:
  int code_ = -1;
};

TEST_F(GroupCommands, AnEmptyCellHasNoGroups) {
  EXPECT_EQ(list(), kCellDone);
  EXPECT_EQ(out, "GROUP  VIEW  SINCE  MEMBERS\n");
  EXPECT_EQ(show("prices"), kCellRefused);
  EXPECT_THAT(errors, HasSubstr("no such group; `conclave group list`"));
}

TEST_F(GroupCommands, ListsGoodOnesBesideABadOne) {
  put("/groups/prices", to_text(view(7)));
  put("/groups/words", to_text(view(1)));
  EXPECT_EQ(list(), kCellDone);
  EXPECT_THAT(out, HasSubstr("\nprices  7 "));
  EXPECT_THAT(out, HasSubstr("\nwords   1 "));
  put("/groups/notes", "buy milk\n");
  EXPECT_EQ(list(), kCellRefused);
  EXPECT_THAT(out, HasSubstr("\nwords   1 "));
  EXPECT_THAT(errors, testing::StartsWith("/groups/notes: not a process group: line 1 "));
}

TEST_F(GroupCommands, AGroupHasTheNameThatProgramsGive) {
  put("/groups/prices", to_text(view(7)));
  for (const char* name : {"prices", "/groups/prices"}) {
    EXPECT_EQ(show(name), kCellDone);
    EXPECT_THAT(out, HasSubstr("group   prices\n"));
    EXPECT_THAT(out, HasSubstr("member  web-1 at a:1, since view 1\n"));
  }
  for (const char* name : {"/prices", "", "/groups", "/"}) EXPECT_EQ(show(name), kCellMisused) << name;
}

TEST_F(GroupCommands, AForgottenGroupBeginsAnewWithTheNextView) {
  put("/groups/prices", to_text(view(7)));
  EXPECT_EQ(forget(*read("prices")), kCellDone);
  const auto next = group::parse_view(*cell.contents("/groups/prices"));
  ASSERT_TRUE(next);
  EXPECT_EQ(next->number, 8U);
  EXPECT_TRUE(next->members.empty());
  EXPECT_EQ(next->counted(group::MemberId(1)), 9U) << "one that lives after all learns that it is out";
  EXPECT_EQ(next->key, Bytes(group::kKeyBytes, 'n'));
}

TEST_F(GroupCommands, WhoseViewChangesMeanwhileIsNotForgotten) {
  put("/groups/prices", to_text(view(7)));
  const auto before = read("prices");
  put("/groups/prices", to_text(view(8)));
  EXPECT_EQ(forget(*before), kCellRefused);
  EXPECT_THAT(errors, HasSubstr("membership has just changed, so a member is still running"));
  EXPECT_EQ(cell.contents("/groups/prices"), to_text(view(8)));
}

}  // namespace
}  // namespace conclave::cli::group_commands_test
