// Permissions: a group is a file of /acl with one principal a line; nodes name the groups that may use them.
#include "example.h"

using namespace conclave::chubby;
using conclave::blocking::Client;
using conclave::blocking::Handle;

// `printf 'ann:secret' | openssl dgst -sha1 -binary | base64`
constexpr const char* kAnn = "digest:ann:7RJfAeIvrl4zdj6sS2fXrQHDvHM=";
constexpr const char* kJane = "digest:jane:nxgmDUAAM+8W5WPPo/wH+kjumVM=";

// Once in a cell, before anything else, by one of `principals`: only they may see and change groups from then on.
Outcome<Stat> close_groups(Client& client, const std::string& principals) {
  const AclNames admins{.read = "admins", .write = "admins", .change_acl = "admins"};
  const auto directory =
      client.open("/acl", {.mode = {.change_acl = true}, .creation = Creation::if_missing, .directory = true});
  if (!directory) return std::unexpected(directory.error());
  const auto file = directory->open("admins", {.creation = Creation::must, .contents = principals, .acl = admins});
  if (!file) return std::unexpected(file.error());
  return directory->set_acl(admins);  // new groups inherit these names
}

// Creates or replaces a group.
Outcome<Stat> set_group(Client& client, const std::string& name, const std::string& principals) {
  const auto file =
      client.open("/acl/" + name, {.mode = {.read = true, .write = true}, .creation = Creation::if_missing});
  if (!file) return std::unexpected(file.error());
  return file->set_contents(principals);
}

int main(int argc, char** argv) {
  const auto client = client_of(argc, argv);
  // [ann]
  Options options;
  options.credentials = {{.scheme = "digest", .secret = "ann:secret"}};
  const auto ann = Client::create(argv[1], options);
  // [end]
  need(close_groups(**ann, std::string(kAnn) + "\n"));
  const auto ours = set_group(*client, "payroll", kJane);
  say("a group by us: " + (ours ? "WRONG" : ours.error().message));
  need(set_group(**ann, "payroll", std::string(kJane) + "\n"));

  // [file]
  // A node that is created without names inherits those of its directory. Its creator need not be allowed to read it.
  const AclNames names{.read = "payroll", .write = "payroll", .change_acl = "admins"};
  const auto file = (*ann)->open(
      "/salaries",
      {.mode = {.read = false, .change_acl = true}, .creation = Creation::must, .contents = "1000", .acl = names});
  // [end]
  say("made by ann: " + (file ? "ok" : file.error().message));

  options.credentials = {{.scheme = "digest", .secret = "jane:secret"}};
  const auto jane = Client::create(argv[1], options);
  say("by jane: " + need(need((*jane)->open("/salaries")).get_contents()).contents);
  const auto refused = client->open("/salaries");
  say("by us: " + (refused ? "WRONG" : refused.error().message));
}
