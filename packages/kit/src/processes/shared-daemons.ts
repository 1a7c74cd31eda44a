// Recognizes the daemons that tools start on first use and then share with later builds and other
// terminals. Such a daemon does not belong to the run that happened to start it.
import { basename } from 'node:path';
import type { ProcessEntry } from '../system/operating-system.js';

/**
 * The daemons that run tests on a command's behalf. Each pattern in this file matches a command line whose program
 * has no directory. All are anchored at the program, so that a shell command that only mentions a daemon does not match.
 */
const buildDaemonPatterns = [
  /^java .* org\.gradle\.launcher\.daemon\.bootstrap\.GradleDaemon\b/,
  /^java .* org\.mvndaemon\.mvnd\.(common\.MavenDaemon|daemon\.Server)\b/,
  /^java .* (bloop\.(Bloop)?Server|mill\.\S*(Server|Daemon)Main|--detach-stdio)\b/,
  /^(bazel|blaze)\(.*\)/,
  /^(buck2d\[|pantsd )/,
];

const daemonPatterns = [
  ...buildDaemonPatterns,
  /^java .* org\.jetbrains\.kotlin\.daemon\.KotlinCompileDaemon\b/,
  /^sccache$/,
  /^node .*\/nx\/(dist\/)?src\/daemon\/server\/start\.js\b/,
  /^turbo (\S+ )*daemon\b/,
  /^watchman .*--foreground\b/,
  /^(dotnet .*)?(VBCSCompiler\b|MSBuild\.dll .*\/nodeReuse:true)/,
  /^adb .*fork-server\b/,
  /^git[ -](fsmonitor|credential-cache)--daemon\b/,
  /^(gpg-agent|dirmngr|keyboxd)\b/,
  /^ssh: .*\[mux\]/,
  // Corral's connection tracer exits with the last process that it traces. Killing it would break a shared daemon.
  /^strace -DDD .* -o \/proc\/\d+\/fd\//,
  // Podman has no central daemon. Killing these processes would corrupt its record of the containers.
  /^(conmon|rootlessport|slirp4netns|pasta|aardvark-dns|fuse-overlayfs|catatonit -P)\b/,
  // On macOS, these run the virtual machine that holds all of the user's containers.
  /^(limactl (hostagent|usernet)|colima daemon|vfkit|krunkit|gvproxy|com\.docker\.\w+|OrbStack)\b/,
];

export function isSharedDaemon({ args }: Pick<ProcessEntry, 'args'>): boolean {
  return matchesAny(daemonPatterns, args);
}

export function isBuildDaemon({ args }: Pick<ProcessEntry, 'args'>): boolean {
  return matchesAny(buildDaemonPatterns, args);
}

function matchesAny(
  patterns: readonly RegExp[],
  [program = '', ...args]: readonly string[],
): boolean {
  // Strip the program's directory, unless a space comes before any slash. In that case the process has set its
  // title, and the first argument holds the whole title instead of a path.
  const name = /^[^/]* /.test(program) ? program : basename(program);
  const commandLine = [name, ...args].join(' ').trimEnd();
  return patterns.some((pattern) => pattern.test(commandLine));
}
