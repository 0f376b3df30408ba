// Commands of `conclave` that are programs of their own, `conclave-sim` and so on: no server needs what they are made
// of, and most take as long to compile as the server does.
#pragma once

#include <array>
#include <string_view>

namespace conclave::cli {

struct ProgramCommand {
  const char* name;
  const char* what;
  const char* package = "conclave";  // of Debian, that has the program (packaging/debian)
};
inline constexpr ProgramCommand kSim = {
    "sim", "run whole cells and their clients through faults, in virtual time, from a seed"};
inline constexpr ProgramCommand kExplore = {"explore", "go through every order of events of a small cell"};
inline constexpr ProgramCommand kScenario = {"scenario", "run scripts of tests/scenarios and compare what they print"};
inline constexpr ProgramCommand kLab = {"lab",
                                        "watch recorded runs of the shipped code in the browser, and break them"};
inline constexpr ProgramCommand kBench = {
    "bench", "drive load at servers of ZooKeeper's protocol, or compare engines (conclave bench --help)"};
inline constexpr ProgramCommand kProxy = {"proxy",
                                          "lock service: stand between many clients and the master, with a cache"};
inline constexpr ProgramCommand kTxn = {
    "txn", "transactions over several databases: list, show, recover those left behind", "conclave-txn"};
inline constexpr ProgramCommand kRollout = {"rollout",
                                            "switch machines to a new version in stages, and go back if they fall ill"};
inline constexpr ProgramCommand kSwarm = {"swarm", "publish large files, and fetch them on many machines by BitTorrent",
                                          "conclave-swarm"};
inline constexpr ProgramCommand kFlow = {
    "flow", "programs that survive kill -9: where a flow would go back to, and what a process was told"};
inline constexpr ProgramCommand kMirror = {"mirror", "keep a copy of a subtree of another cell in this one"};
inline constexpr ProgramCommand kPod = {"pod", "run a replica in a container or a pod of Kubernetes, and probe it"};
inline constexpr ProgramCommand kCells = {
    "cells", "several cells on the same machines: status, one backup of all, spread directories"};
inline constexpr ProgramCommand kSite = {"site", "a cell over two sites: let one go on alone when the other is lost"};
inline constexpr ProgramCommand kEtcd = {"etcd", "etcd v3 API: serve it by gRPC, and move the keys of an etcd here"};
inline constexpr std::array kProgramCommands = {kSite, kMirror, kSim,   kExplore, kScenario, kLab, kBench, kProxy,
                                                kTxn,  kFlow,   kCells, kRollout, kSwarm,    kPod, kEtcd};

bool is_program_command(std::string_view name);

// Goes on as the program of this command, with all arguments as they are. It stands beside this one and has its name
// with the command behind it (`conclave_planted` has simulators of its own), or where `cmake --install` puts it.
// Returns, with an exit code, only if it is in neither place, or if it is linked into this program.
int become_program(std::string_view name, int argc, char** argv);

// Runs every command that is linked into this program (CONCLAVE_ONE_PROGRAM). Returns whether all succeeded.
bool run_built_in_programs(int argc, char** argv);

}  // namespace conclave::cli
