// The commands of `conclave mirror` (docs/addons/mirrors.md). Each returns its exit code.
#pragma once

#include <string>

#include "admin/subtree/session.h"
#include "cli/options/tls_files.h"
#include "process/options.h"
#include "services/mirror/core/options.h"

namespace conclave::cli {

enum MirrorExit : int { kMirrorDone = 0, kMirrorFailed = 1, kMirrorUsage = 2, kMirrorNoAnswer = 3 };

// Until SIGINT or SIGTERM.
int run_mirror(mirror::Options options, const TlsFiles& source_tls, const TlsFiles& target_tls,
               const process::Options& process_options);

// Of the mirror into `path`, or of all if that is empty. Fails unless all of them follow their sources.
int show_mirrors(const SubtreeServers& target, const std::string& path, bool json);

// Lets the mirror into `path` go on that is held, and waits until it has.
int accept_mirror(SubtreeServers target, const std::string& path);

}  // namespace conclave::cli
