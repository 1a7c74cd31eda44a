// Checks the Node version. Every program does this first, before Node parses the rest of it. Old
// Node versions must be able to load this file, so it imports nothing and uses no recent features.

/** Must match `engines` in every package.json. */
export const nodeVersionMin = '20.19';

/** Returns an error message if `version` is too old, and undefined otherwise. */
export function checkNodeVersion(version = process.versions.node): string | undefined {
  const numbers = [version, nodeVersionMin].map((text) => text.split('.').map(Number));
  const [[major = 0, minor = 0] = [], [majorMin = 0, minorMin = 0] = []] = numbers;
  if (major > majorMin || (major === majorMin && minor >= minorMin)) return undefined;
  const current = `${version} (${process.execPath})`;
  return (
    `Corral needs Node ${nodeVersionMin} or later, and this is ${current}: install a newer ` +
    'version, or put its directory first on PATH'
  );
}

/** Exits the process if the Node version is too old. */
export function requireNode(exitCode = 1): void {
  const problem = checkNodeVersion();
  if (problem === undefined) return;
  process.stderr.write(`${problem}\n`);
  process.exit(exitCode);
}

// Deprecated aliases for names that earlier releases exported.
export {
  /** @deprecated Use `checkNodeVersion`. */
  checkNodeVersion as lackOfNode,
  /** @deprecated Use `nodeVersionMin`. */
  nodeVersionMin as neededNode,
};
