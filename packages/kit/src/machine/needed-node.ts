// Checks the Node version. Every program does this first, before Node parses the rest of it. Old
// Node versions must be able to load this file, so it imports nothing and uses no recent features.

/** The oldest major version that `engines` in every package.json allows. */
export const nodeVersionMin = 26;

/** Returns an error message if Corral cannot run on `version`, and undefined otherwise. */
export function checkNodeVersion(version = process.versions.node): string | undefined {
  if (Number.parseInt(version, 10) >= nodeVersionMin) return undefined;
  return (
    `Corral needs Node ${nodeVersionMin} or later, and this is ${version} (${process.execPath}): install a newer ` +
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
