// The first question of each program, before Node reads the rest of it. An old Node has to read this file: it
// imports nothing, and uses nothing new.

/** `engines` of each package.json says the same. */
export const neededNode = '20.19';

/** Undefined where this Node will do. */
export function lackOfNode(version = process.versions.node): string | undefined {
  const numbers = [version, neededNode].map((one) => one.split('.').map(Number));
  const [[major = 0, minor = 0] = [], [majorMin = 0, minorMin = 0] = []] = numbers;
  if (major > majorMin || (major === majorMin && minor >= minorMin)) return undefined;
  const here = `${version} (${process.execPath})`;
  return (
    `Corral needs Node ${neededNode} or later, and this is ${here}: install a newer ` +
    'version, or put its directory first on PATH'
  );
}

/** Ends this process where its Node is too old. */
export function requireNode(exitCode = 1): void {
  const lack = lackOfNode();
  if (lack === undefined) return;
  process.stderr.write(`${lack}\n`);
  process.exit(exitCode);
}
