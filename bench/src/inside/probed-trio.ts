// Three members with a probe inside: a module that Node loads before the store. The store has no line for it, so
// it costs nothing where it is not loaded. SIGUSR2 asks a probe for what it has seen since it was last asked.
import { existsSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { deserialize, serialize } from 'node:v8';
import { until } from '../http.js';
import { Trio } from '../trio.js';

export const packagesFolder = join(import.meta.dirname, '../../../packages');
const answerWaitMs = 30_000;

/** They run the compiled files and not the bundle, in which a probe would find no classes and no names of files. */
export function startProbed(probe: URL, folder: string): Promise<Trio> {
  const main = join(packagesFolder, 'kv-raft/dist/main.js');
  const program = [
    process.execPath,
    '--import',
    `${probe.href}?${encodeURIComponent(folder)}`,
    main,
  ];
  const side = { name: 'corral', program, v3Flags: ['--enable-v3'] };
  return Trio.start({ side, folder, api: 'v3' });
}

/** One answer for each member, in their order. */
export function askProbes<Seen>({ members }: Trio, folder: string): Promise<Seen[]> {
  return Promise.all(
    members.map(async ({ name, child }) => {
      const file = join(folder, `${child?.pid}.seen`);
      child?.kill('SIGUSR2');
      await until(`the probe in ${name}`, answerWaitMs, () =>
        Promise.resolve(existsSync(file) ? true : undefined),
      );
      const seen = deserialize(readFileSync(file)) as Seen;
      rmSync(file);
      return seen;
    }),
  );
}

/** The source below packages/ of a script that a member runs; undefined for Node's own, and for probes. */
export function sourceOf(url: string): string | undefined {
  const built = url.startsWith('file:') ? relative(packagesFolder, fileURLToPath(url)) : '';
  if (!/^[\w-]+\/dist\//.test(built)) return undefined;
  return built.replace('/dist/', '/src/').replace(/js$/, 'ts');
}

/** For a probe, with its `import.meta.url`. */
export function answerWith(probeUrl: string, take: () => unknown): void {
  const folder = decodeURIComponent(new URL(probeUrl).search.slice(1));
  const file = join(folder, `${process.pid}.seen`);
  process.on('SIGUSR2', () => {
    writeFileSync(`${file}.part`, serialize(take()));
    renameSync(`${file}.part`, file);
  });
}
