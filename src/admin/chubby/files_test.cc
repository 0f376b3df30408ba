// The commands on files, over the fake.
#include "admin/chubby/files.h"

#include "admin/chubby/rights.h"
#include "client/chubby/testing/fake.h"

namespace conclave::cli::file_commands_test {
namespace {

using namespace chubby;
using testing::HasSubstr;

class FilesTest : public FakeTest, public Run {
 protected:
  LockService& service() override { return a; }
  env::Executor& executor() override { return FakeTest::executor; }
  bool json() const override { return json_; }
  bool terminal() const override { return terminal_; }
  void print(std::string_view text) override { out += text; }
  void complain(std::string_view text) override { errors += text; }
  void reached() override {}
  void finish(int code) override {
    EXPECT_EQ(code_, -1) << "finished twice";
    code_ = code;
  }

  // Runs one to its end.
  template <class Command>
  int run(Command command) {
    out.clear();
    errors.clear();
    code_ = -1;
    command();
    settle();
    return code_;
  }
  int put(std::string name, Bytes contents, PutOptions options = {}) {
    options.name = std::move(name);
    options.contents = std::move(contents);
    return run([&] { run_put(*this, options); });
  }
  int rm(RemoveOptions options) {
    return run([&] { run_rm(*this, options); });
  }

  std::string out, errors;
  bool json_ = false;
  bool terminal_ = false;

 private:
  int code_ = -1;
};

TEST_F(FilesTest, PutMakesAndWrites) {
  EXPECT_EQ(put("/f", "one"), 0);
  EXPECT_EQ(put("/f", "two"), 0);
  EXPECT_EQ(out, "");
  EXPECT_EQ(run([&] { run_cat(*this, "/f"); }), 0);
  EXPECT_EQ(out, "two");
  EXPECT_EQ(put("/f", "x", {.fresh = true}), kCellRefused);
  EXPECT_EQ(errors, "/f: the node exists");
  EXPECT_EQ(put("/none/f", "x"), kCellRefused);
  EXPECT_EQ(errors, "/none/f: the parent directory is missing; use -p to create it");
}

TEST_F(FilesTest, APromptStandsBelowTheContents) {
  terminal_ = true;
  for (const auto& [contents, shown] : {std::pair{"two", "two\n"}, {"line\n", "line\n"}, {"", ""}}) {
    put("/f", contents);
    EXPECT_EQ(run([&] { run_cat(*this, "/f"); }), 0);
    EXPECT_EQ(out, shown);
  }
}

TEST_F(FilesTest, PutOverOneGeneration) {
  put("/f", "one");
  const uint64_t generation = open(b, "/f", {})->stat.content_generation;
  EXPECT_EQ(put("/f", "two", {.generation = generation}), 0);
  EXPECT_EQ(put("/f", "three", {.generation = generation}), kCellRefused);
  EXPECT_EQ(cell.contents("/f"), "two");
  EXPECT_EQ(put("/none", "three", {.generation = generation}), kCellRefused) << "it makes nothing";
  EXPECT_EQ(cell.contents("/none"), std::nullopt);
}

TEST_F(FilesTest, PutMakesDirectories) {
  EXPECT_EQ(put("/d", "", {.directory = true}), 0);
  EXPECT_EQ(put("/d", "", {.directory = true}), 0) << "it is there already";
  EXPECT_EQ(put("/d/e/f/g", "deep", {.parents = true}), 0);
  EXPECT_EQ(cell.contents("/d/e/f/g"), "deep");
  EXPECT_EQ(put("/d/e/f/h", "", {.directory = true, .parents = true}), 0);
  EXPECT_EQ(put("/d", "text"), kCellRefused) << "a directory has no contents";
  EXPECT_EQ(put("/d/e/f/g/x", "", {.parents = true}), kCellRefused) << "a file is no parent";
}

TEST_F(FilesTest, Ls) {
  put("/d/sub", "", {.directory = true, .parents = true});
  put("/d/file", "12345");
  EXPECT_EQ(run([&] { run_ls(*this, "/d", false); }), 0);
  EXPECT_EQ(out, "file\nsub/\n");
  EXPECT_EQ(run([&] { run_ls(*this, "/d", true); }), 0);
  EXPECT_THAT(out, HasSubstr("\nfile       5      "));
  EXPECT_EQ(run([&] { run_ls(*this, "/d/file", false); }), kCellRefused);
  EXPECT_EQ(errors, "/d/file: not a directory");
  json_ = true;
  EXPECT_EQ(run([&] { run_ls(*this, "/d", false); }), 0);
  EXPECT_THAT(out, HasSubstr("[{\"name\":\"file\",\"directory\":false"));
}

TEST_F(FilesTest, RmToleratesANodeThatAnotherClientDeletesAtAnyStep) {
  for (const std::string name : {"/d", "/d/z"}) {
    for (int steps = 0; steps < 8; ++steps) {
      put("/d/a", "", {.parents = true});
      put("/d/z", "");
      const HandleId other = open(b, "/d/z", {.mode = {.write = true}})->handle;
      std::function<void(int)> remove_after = [&](int left) {
        if (left > 0) return executor().post([&, left] { remove_after(left - 1); });
        b.remove(other, nullptr);
      };
      remove_after(steps);
      EXPECT_EQ(rm({.name = name, .recursive = true, .missing_is_good = true}), 0) << errors;
      EXPECT_FALSE(open(b, name, {})) << name << " after " << steps;
    }
  }
}

TEST_F(FilesTest, Rm) {
  put("/d/e/f", "", {.parents = true});
  put("/d/g", "");
  EXPECT_EQ(rm({.name = "/d"}), kCellRefused);
  EXPECT_EQ(errors, "/d: the node has children");
  EXPECT_EQ(rm({.name = "/d", .recursive = true}), 0);
  EXPECT_EQ(open(b, "/d", {}).error().code, CallCode::no_node);
  EXPECT_EQ(rm({.name = "/d"}), kCellRefused);
  EXPECT_EQ(rm({.name = "/d", .missing_is_good = true}), 0);
}

TEST_F(FilesTest, RmRemovesMoreNodesThanItHasInFlightAtOnce) {
  for (const char* directory : {"/t", "/t/a", "/t/b", "/t/b/c"}) {
    ASSERT_EQ(put(directory, "", {.directory = true}), 0);
    for (int n = 0; n < 250; ++n) ASSERT_EQ(put(directory + ("/" + std::to_string(n)), ""), 0);
  }
  EXPECT_EQ(rm({.name = "/t", .recursive = true}), 0) << errors;
  EXPECT_EQ(run([&] { run_ls(*this, "/t", false, false); }), kCellRefused);
}

TEST_F(FilesTest, StatAndAcl) {
  put("/f", "x");
  EXPECT_EQ(run([&] { run_stat(*this, "/f"); }), 0);
  EXPECT_THAT(out, HasSubstr("kind                file\nlength              1\n"));
}

TEST_F(FilesTest, AclSetKeepsWhatIsNotNamed) {
  put("/f", "x");
  const AclSetOptions all{.read = "r", .write = "w", .change_acl = "c", .force = true};
  EXPECT_EQ(run([&] { run_acl_set(*this, "/f", all); }), 0);
  EXPECT_EQ(run([&] { run_acl_set(*this, "/f", {.read = "q", .force = true}); }), 0) << "the others stay";
  json_ = true;
  EXPECT_EQ(run([&] { run_acl_get(*this, "/f"); }), 0);
  EXPECT_EQ(out, "{\"read\":\"q\",\"write\":\"w\",\"change_acl\":\"c\"}\n");
}

TEST_F(FilesTest, AclSetRefusesListsThatLetNobodyIn) {
  put("/f", "x");
  const auto set = [&](AclSetOptions change) { return run([&] { run_acl_set(*this, "/f", std::move(change)); }); };
  EXPECT_EQ(set({.write = "alice"}), kCellRefused);
  EXPECT_THAT(errors, HasSubstr("/acl/alice is missing, so no one would be granted access"));
  EXPECT_EQ(put("/acl/alice", "# who?\n", {.parents = true}), 0);
  EXPECT_EQ(set({.write = "alice"}), kCellRefused);
  EXPECT_THAT(errors, HasSubstr("/acl/alice is empty"));
  EXPECT_EQ(put("/acl/alice", "alice"), 0);
  EXPECT_THAT(errors, HasSubstr("write sasl:alice to refer to a user of the cell")) << "as it is written already";
  EXPECT_EQ(set({.write = "alice"}), kCellRefused);
  EXPECT_THAT(errors, HasSubstr("/acl/alice has no valid principal: the principal \"alice\" has no scheme"));
  EXPECT_EQ(open(b, "/f", {})->stat.acl, AclNames()) << "nothing was changed";
  EXPECT_EQ(put("/acl/alice", "sasl:alice"), 0);
  EXPECT_EQ(errors, "");
  EXPECT_EQ(set({.write = "alice"}), 0);
  EXPECT_EQ(set({.write = ""}), 0) << "an empty name is everybody";
  EXPECT_EQ(errors, "");
}

// The commands of docs/develop/recipes/acl-group.md, and the same with one left out.
TEST_F(FilesTest, AclSetWarnsOfListsThatEverybodyCanWrite) {
  const AclSetOptions by_admins{.read = "admins", .write = "admins", .change_acl = "admins"};
  const auto close = [&](const char* name) { return run([&] { run_acl_set(*this, name, by_admins); }); };
  put("/salaries", "1000");
  put("/acl/admins", "sasl:ann", {.parents = true});
  EXPECT_EQ(close("/salaries"), 0);
  EXPECT_THAT(errors, HasSubstr("/acl/admins can be written by everyone"));
  EXPECT_EQ(close("/acl/admins"), 0);
  EXPECT_EQ(errors, "");
  EXPECT_EQ(close("/salaries"), 0);
  EXPECT_THAT(errors, HasSubstr("/acl can be written by everyone")) << "who removes a list can make it anew";
  EXPECT_EQ(close("/acl"), 0);
  EXPECT_EQ(errors, "");
  EXPECT_EQ(close("/salaries"), 0);
  EXPECT_EQ(errors, "");
}

TEST(ListFaults, SayWhichLineLetsNobodyIn) {
  const std::string hash(28, 'x');
  const auto first = [](const std::string& text) { return faults_of_list(text).first; };
  EXPECT_EQ(first("# all\n\n sasl:alice \r\ndigest:jane:" + hash + "\nx509:CN=web\nip:10.0.0.0/8\nworld:anyone"), "");
  EXPECT_EQ(faults_of_list("sasl:alice\nbob\nsasl:carol").principals, 2u);
  EXPECT_THAT(first("sasl:alice\nbob"), HasSubstr("\"bob\" has no scheme"));
  EXPECT_THAT(first("user:alice"), HasSubstr("\"user:alice\" is not one of"));
  EXPECT_THAT(first("aclfile:others"), HasSubstr("is not one of")) << "there is no nesting";
  const std::string password = first("digest:jane:secret");
  EXPECT_THAT(password, HasSubstr("digest:jane: is not a valid hash"));
  EXPECT_THAT(password, testing::Not(HasSubstr("secret")));
}

TEST_F(FilesTest, ALostSessionIsAnUnreachableCell) {
  a.expire();
  settle();
  EXPECT_EQ(put("/f", "x"), kCellUnreachable);
}

}  // namespace
}  // namespace conclave::cli::file_commands_test
