// Checks the Node version. Every program does this first, before Node parses the rest of it. Old
// Node versions must be able to load this file, so it imports nothing and uses no recent features.

/** The oldest version that `engines` in every package.json allows. */
export const nodeVersionMin = '20.19';

/**
 * Returns an error message if Corral cannot run on `version`, and undefined otherwise. Node 23 and
 * 22.2 to 22.11 pass, because only the tools that build Corral reject them.
 */
export function checkNodeVersion(version = process.versions.node): string | undefined {
  const isAtLeast = (min: string): boolean => {
    const numbers = [version, min].map((text) => text.split('.').map(Number));
    const [[major = 0, minor = 0] = [], [majorMin = 0, minorMin = 0] = []] = numbers;
    return major > majorMin || (major === majorMin && minor >= minorMin);
  };
  // Also reject Node 21 to 22.1, because they lack `zlib.crc32`, which the store needs.
  if (isAtLeast(isAtLeast('21') ? '22.2' : nodeVersionMin)) return undefined;
  const current = `${version} (${process.execPath})`;
  return (
    `Corral needs Node 20.19+, 22.12+ or 24+, and this is ${current}: install a newer ` +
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
