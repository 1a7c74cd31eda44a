// A global setup that keeps new clusters off the fixed addresses of the clusters that releases have stored.
// Otherwise a released cluster could take the addresses of another test's cluster while that one is stopped.
import { execFileSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { lockClusterNumber } from '../../src/nodes/process/number-lock.js';

const dir = join(import.meta.dirname, '../../../../../e2e/corpus/released');

export async function setup(): Promise<() => void> {
  const archives = readdirSync(dir).filter((name) => name.endsWith('.tar.gz'));
  const numbers = process.platform === 'linux' ? archives.flatMap(readClusterNumbers) : [];
  const locks = await Promise.all(numbers.map((number) => lockClusterNumber(number, 'maker')));
  return () => {
    for (const lock of locks) lock?.close();
  };
}

function readClusterNumbers(archive: string): readonly number[] {
  const tar = (mode: string, ...paths: readonly string[]): string =>
    execFileSync('tar', [mode, join(dir, archive), ...paths], { encoding: 'utf8' });
  return tar('-tzf')
    .split('\n')
    .filter((path) => path.endsWith('/plan.json'))
    .map((path) => (JSON.parse(tar('-xzOf', path)) as { readonly number: number }).number);
}
