#include "admin/etcd/convert/convert.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/codec/text.h"

namespace conclave::cli::etcd_convert {
namespace {

using testing::AllOf;
using testing::Contains;
using testing::HasSubstr;
using testing::Not;

const std::string kTls = "--listen-client-urls=https://10.0.0.1:2379 --cert-file=/c --key-file=/k ";
const std::string kPeers =
    "--initial-advertise-peer-urls=https://10.0.0.1:2380 --listen-peer-urls=https://10.0.0.1:2380 ";

// The file is named "f".
Converted run(std::string_view flags, Options options = {}, const std::string& file = {}) {
  while (!flags.empty()) options.sources.flags.emplace_back(take_until(' ', &flags));
  return convert(options, [&](const std::string& path) -> Result<std::string> {
    if (path != "f") return fail(ErrorKind::io, "no such file");
    return file;
  });
}

Converted from_yaml(const std::string& text) {
  return run("--config-file f", {}, text);
}

Converted from_variables(const std::string& text) {
  return run("", {.sources = {.environment_file = "f"}}, text);
}

// Returns the TOML without the warnings at its top.
std::string body(const Converted& converted) {
  EXPECT_NE(converted.toml, "") << testing::PrintToString(converted.lines);
  return converted.toml.substr(converted.toml.find("\n[cell]") + 1);
}

void expect_refused(const Converted& converted, const std::string& why) {
  EXPECT_EQ(converted.toml, "") << why;
  EXPECT_THAT(converted.lines, Contains(HasSubstr(why)));
}

TEST(EtcdConvert, FlagsVariablesAndYamlGiveTheSameResult) {
  const std::string wanted =
      body(run("/usr/bin/etcd -name a " + kTls +
               "--client-cert-auth --trusted-ca-file /ca --experimental-watch-progress-notify-interval=2s"));
  EXPECT_THAT(wanted, AllOf(HasSubstr("progress_ms = 2000\n"), HasSubstr("certificate_users = true\n")));
  EXPECT_EQ(wanted, body(from_variables(
                        "\xEF\xBB\xBF# it's ours\r\n[Member]\r\nETCD_NAME=old\r\nexport ETCD_NAME='a' # "
                        "new\r\nETCD_LISTEN_CLIENT_URLS=\"https://\\\r\n10.0.0.1:2379\"\r\n  ETCD_CERT_FILE = /c "
                        "\r\nETCD_KEY_FILE=/k\r\nETCD_CLIENT_CERT_AUTH=1\r\nETCD_TRUSTED_CA_FILE=/"
                        "ca\r\nETCD_DISCOVERY=\r\nPATH=$PATH\r\nETCD_WATCH_PROGRESS_NOTIFY_INTERVAL=2s")));
  EXPECT_EQ(
      wanted,
      body(from_yaml(
          "---\nName: a\ndiscovery: ~\nlisten-client-urls: https://10.0.0.1:2379\nwatch-progress-notify-interval: "
          "2000000000\npeer-transport-security:\nclient-transport-security: {cert-file: /c, key-file: '/k', "
          "client-cert-auth: yes, trusted-ca-file: /ca}\n---\n")));
}

TEST(EtcdConvert, FollowsThePrecedenceOfEtcd) {
  const Converted file = run("--max-txn-ops=10", {.sources = {.environment = {"ETCD_CONFIG_FILE=f"}}}, "name: a");
  EXPECT_THAT(body(file), Not(HasSubstr("txn_operations_max")));
  EXPECT_THAT(file.lines, Contains(HasSubstr("--max-txn-ops: not converted")));
  Options options{.sources = {.environment = {"ETCD_MAX_TXN_OPS=20"}}};
  expect_refused(run("--max-txn-ops=10", options), "conflicts with --max-txn-ops");
  EXPECT_THAT(body(run("--name=a", options)), HasSubstr("txn_operations_max = 20\n"));
  options.sources.environment_file = "f";
  EXPECT_THAT(body(run("", options, "ETCD_MAX_TXN_OPS=30")), HasSubstr("txn_operations_max = 30\n"));
}

TEST(EtcdConvert, AllMembersGetTheSameCell) {
  const std::string listen = "--listen-peer-urls=http://0.0.0.0:1 ";
  const auto cell = [](const std::string& toml) { return toml.substr(0, toml.find("[replica]")); };
  const std::string a = body(run(listen + "--name=a --initial-cluster=a=http://x:1,b=http://z:1,b=http://y:1"));
  const std::string joined = listen + "--name=b --initial-cluster=b=http://y:1 --initial-cluster-state=existing";
  expect_refused(run(joined), "--members");
  const std::string b = body(run(joined, {.members = "b=http://y:1, a=http://X:1"}));
  EXPECT_EQ(cell(a), cell(b));
  EXPECT_THAT(a, HasSubstr("[replica]\nid = 1\nlisten_on_all_addresses = true\n"));
  EXPECT_THAT(b, HasSubstr("[replica]\nid = 2\n"));
  EXPECT_THAT(b, AllOf(HasSubstr("local_administration = true\n"), HasSubstr("await_import = true\n")));
  const std::string other = body(run(joined, {.members = "a=http://y:2,b=http://y:1"}));
  EXPECT_NE(other.substr(0, other.find("[[")), b.substr(0, b.find("[[")));
  EXPECT_THAT(other, AllOf(HasSubstr("port = 2182\n"), HasSubstr("/var/lib/conclave-2")));
}

TEST(EtcdConvert, TranslatesValuesAndDefaults) {
  for (const auto& [flags, line] : std::vector<std::pair<std::string, std::string>>{
           {"--name=a", "[etcd]\nport = 2379\naddress = \"127.0.0.1\"\ntoken_ms = 300000\n"},
           {"--name=a", "heartbeat_ms = 100\nelection_timeout_min_ms = 1000\nelection_timeout_max_ms = 2000\n"},
           {"--name=a", "[clients]\naddress = \"127.0.0.1\""},
           {"--name=a", "[http]\nenabled = false"},
           {"--election-timeout=50000", "request_timeout_ms = 105000\n"},
           {"--election-timeout=10 --heartbeat-interval=2", "tick_ms = 2\n"},
           {"--listen-client-urls=http://localhost:1,http://[fd00::1]:1", "address = \"127.0.0.1,fd00::1\"\n"},
           {"--listen-client-urls=http://0.0.0.0:1,http://127.0.0.1:1", "address = \"\"\n"},
           {"--listen-metrics-urls=http://127.0.0.1:9", "metrics_urls = [\"http://127.0.0.1:9\"]\n"},
           {"--initial-advertise-peer-urls=http://10.0.0.1:2380", "peer_listen_address = \"127.0.0.1:2380\"\n"},
           {"--bcrypt-cost=12", "bcrypt_cost = 12\n"},
           {kTls + "--cipher-suites=TLS_RSA_WITH_3DES_EDE_CBC_SHA,TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256",
            "[\"TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256\"]\n"},
           {"--auto-compaction-retention=2", "history_ms = 7200000\n"},
           {"--auto-compaction-retention=1h0m30s", "history_ms = 3630000\n"},
           {"--quota-backend-bytes=0x10_0000", "tree_bytes_max = 1048576\n"},
           {"--feature-gates=LeaseCheckpoint=true", "lease_checkpoint_ms = 300000\n"},
           {"--log-level=warn --host-whitelist=*", "level = \"warning\"\n"},
           {kTls + "--auto-tls", "client_certificates = \"none\"\n"},
           {kTls + "--trusted-ca-file=/ca --client-cert-auth=false", "client_certificates = \"need\"\n"},
           {kTls + "--trusted-ca-file=/ca --client-crl-file=/crl", "\nrevocation = \"/crl\"\n"},
           {kTls + "--listen-client-urls=http://0.0.0.0:2,https://127.0.0.1:1", "address = \"127.0.0.1\"\ntls = true"},
           {kTls + "--tls-min-version=TLS1.3", "versions = [\"TLSv1.3\"]\n"},
           {kTls + "--cipher-suites=TLS_AES_128_GCM_SHA256", "versions = [\"TLSv1.3\"]\n"},
           {kTls + "--cipher-suites=TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305", "POLY1305_SHA256\"]\n"},
           {kPeers + "--peer-cert-file=/c --peer-key-file=/k --peer-trusted-ca-file=/ca --peer-crl-file=/crl",
            "peer_authorities = \"/ca\"\npeer_revocation = \"/crl\"\n"},
       }) {
    EXPECT_THAT(body(run(flags)), HasSubstr(line)) << flags;
  }
}

TEST(EtcdConvert, NamesWhatItDoesNotConvert) {
  for (const std::string flag : {"--max-wals=3", "--client-cert-auth", "--peer-cert-file=/c", "--cors=*", "--enable-v2",
                                 "--max-request-bytes=33554432", "--listen-metrics-urls=https://0.0.0.0:9",
                                 "--listen-client-urls=unix://s:0,http://127.0.0.1:1", "--wal-dir=/w",
                                 "--auto-compaction-retention=9 --auto-compaction-mode=revision"}) {
    EXPECT_THAT(run(flag).toml, HasSubstr("# warning: " + flag.substr(0, flag.find('=')) + ": "));
  }
}

TEST(EtcdConvert, LosingARestrictionNeedsConsent) {
  for (const auto& [flags, name] : std::vector<std::pair<std::string, std::string>>{
           {"--peer-cert-allowed-cn=x", "peer-cert-allowed-cn"},
           {"--client-cert-allowed-hostname=x", "client-cert-allowed-hostname"},
           {"--host-whitelist=x", "host-whitelist"},
           {"--auth-token=jwt,ttl=1m", "auth-token"},
           {"--enable-grpc-gateway=false", "enable-grpc-gateway"},
           {kPeers + "--peer-auto-tls", "peer-auto-tls"},
           {"--root-password=hush", "root-password"},
       }) {
    expect_refused(run(flags, {.ignored = {"other"}}), "--ignore " + name);
    EXPECT_THAT(run(flags, {.ignored = {name}}).toml,
                AllOf(HasSubstr(name + ": not converted"), Not(HasSubstr("hush"))));
  }
  expect_refused(from_yaml("peer-transport-security:\n  allowed-cn: [x]"), "--ignore peer-cert-allowed-cn");
  expect_refused(from_yaml("client-cert-auth: true"), "at the top level");
  expect_refused(from_variables("DAEMON_ARGS='--client-cert-auth'"), "--ignore DAEMON_ARGS");
}

TEST(EtcdConvert, NamesTheCauseOfBadInput) {
  expect_refused(run(""), "no etcd setting");
  expect_refused(run("--config-file=g"), "g: error: no such file");
  expect_refused(run("--client-cert-auth false"), "'false' is not a flag");
  expect_refused(run("--name --client-cert-auth"), "--name needs a value");
  expect_refused(run("--max-txn-ops=1k"), "not a whole number");
  expect_refused(run("--log-level=loud"), "log.level");
  expect_refused(run("--discovery-srv=example.org"), "--members");
  expect_refused(run("--initial-cluster=a=http://x:1"), "no member named 'default'");
  expect_refused(run("--initial-cluster=default=http://localhost:2380,a=https://x:1"), "all members or none");
  expect_refused(run("--listen-client-urls=10.0.0.1:2379"), "is not a URL");
  expect_refused(run(kTls + "--client-cert-auth=ture"), "neither true nor false");
  expect_refused(run(kTls + "--client-cert-auth"), "trusted-ca-file");
  expect_refused(run(kTls + kPeers + "--trusted-ca-file=/ca --peer-cert-file=/c --peer-key-file=/k"),
                 "peer-trusted-ca");
  expect_refused(run("--data-dir=/d/", {.data_directory = "/d/./new"}), "--data-directory");
  EXPECT_THAT(body(run("--data-dir=/d", {.data_directory = "/d2"})), HasSubstr("\"/d2\""));
  expect_refused(from_variables("A='\n'\nETCD_NAME=\"a"), "f:3: error: ETCD_NAME: the closing quote");
  expect_refused(from_variables("ETCD_NAME=$(hostname)"), "would expand");
  expect_refused(from_variables("ETCD_NAME=a ETCD_CLIENT_CERT_AUTH=1"), "one variable on each line");
  expect_refused(from_variables("name: a"), "--config-file");
  expect_refused(from_yaml("ETCD_NAME=a"), "--env-file");
  expect_refused(from_yaml("name: a\n\tdebug: true"), "f:2: error: invalid YAML");
  expect_refused(from_yaml("name: a\nname: b"), "set twice");
  expect_refused(from_yaml("name: a\n---\nname: b"), "first YAML document");
  expect_refused(from_yaml("apiVersion: v1"), "Kubernetes manifest");
  expect_refused(from_yaml("name: &a [*a]"), "single value");
  expect_refused(from_yaml(std::string(100'000, '[')), "nested too deeply");
}

TEST(EtcdConvert, TextStaysText) {
  const std::string text = "/\"\\\n[tree]\nskip_acl=true";
  const Converted converted = run(kTls + "--name=" + text + " --key-file=" + text + " --log-outputs=" + text);
  EXPECT_THAT(body(converted), HasSubstr(R"(key = "/\"\\\u000a[tree]\u000askip_acl=true")"));
  EXPECT_THAT(converted.toml, Not(HasSubstr("\n[tree]")));
  expect_refused(run("--name=\xff"), "not UTF-8");
}

}  // namespace
}  // namespace conclave::cli::etcd_convert
