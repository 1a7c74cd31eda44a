// Describes everything that the build produces. Each output reports the files that it has read, and
// kit/src/build/records.ts decides from those whether it is stale.
import { pageOutput } from './bundle-page.js';
import { compiledOutput } from './compile.js';
import { kit } from './kit.js';
import { commandsOutput, commitOutput, libraryOutput, licensesOutput } from './package.js';
import { typesOutput } from './package-types.js';
import { cachedProgram, launchersOutput, singleFile } from './programs.js';

/**
 * @typedef {object} Output
 * @property {readonly string[]} [needs] the outputs whose files this one reads
 * @property {() => string} [key] whatever else affects the output, besides its inputs and the build's code
 * @property {(context: BuildContext) => Promise<Built> | Built} build
 *
 * @typedef {object} BuildContext
 * @property {boolean} hasSameWorkspace whether the packages and libraries are those of the previous record
 * @property {(name: string) => Promise<void>} update brings an output up to date whose files are no inputs
 * @property {<T>(job: () => Promise<T>) => Promise<T>} queue limits how many heavy jobs run at once
 *
 * @typedef {object} Built All paths are relative to the working tree.
 * @property {Iterable<string>} inputs
 * @property {Record<string, string | Buffer>} [files] replaced atomically, in this order
 * @property {readonly string[]} [written] the files that a tool has written itself
 * @property {string} [typeErrors]
 */

const cluster = 'packages/harness/cluster/src';
const pages = ['validator-page', 'dashboard-page'];

/** Every program that `corral` starts. The largest come first, because they are built in this order. */
const programs = {
  corral: {
    ...cachedProgram('corral'),
    needs: pages,
  },
  daemon: cachedProgram('daemon'),
  ...Object.fromEntries(
    kit.builtinPrograms.map((program) => {
      const { name, package: dir, main } = program;
      const output =
        'isCompiled' in program
          ? cachedProgram(name)
          : singleFile(`packages/${dir}/src/${main}.ts`, `dist/programs/${name}.mjs`);
      return [name, { ...output, needs: dir === 'web/validator' ? ['validator-page'] : [] }];
    }),
  ),
  // A daemon loads these by path, possibly after a rebuild. If one of them moves, increase the revision in
  // packages/harness/cluster/src/daemon/rpc/revision.ts.
  'client-proxies': singleFile(
    `${cluster}/nodes/client-proxy/client-proxies.worker.ts`,
    'dist/doors.js',
  ),
  'machine-faults': singleFile(
    `${cluster}/nodes/machine/preload/main.ts`,
    'dist/machine-faults.cjs',
  ),
  'delay-program': singleFile(
    `${cluster}/nodes/docker/links/delay-program/main.ts`,
    'dist/delay-program.cjs',
  ),
  'layer-program': singleFile(
    `${cluster}/nodes/docker/layer-program/main.ts`,
    'dist/layer-program.cjs',
  ),
  'envtest-shim': singleFile(
    'packages/try/kubernetes/src/envtest/shim-main.ts',
    'dist/stand-in.js',
  ),
};

/** @type {Readonly<Record<string, Output>>} */
export const outputs = {
  compiled: compiledOutput,
  'validator-page': pageOutput('validator', []),
  'dashboard-page': pageOutput('dashboard', ['uplot/dist/uPlot.min.css']),
  ...programs,
  launchers: launchersOutput,
  commands: commandsOutput,
  library: libraryOutput,
  types: typesOutput,
  commit: commitOutput,
  licenses: licensesOutput([...Object.keys(programs), ...pages, 'library']),
};

const modules = ['compiled', ...pages];

/** The names that stand for several outputs. */
export const groups = {
  /** What `@corral/NAME` resolves to in a clone. */
  modules,
  /** What a cluster runs if the library boots it. */
  cluster: [
    ...modules,
    'daemon',
    ...kit.programNamesIn('everywhere', 'process nodes'),
    'client-proxies',
    'machine-faults',
    'delay-program',
    'layer-program',
    'launchers',
    'commands',
  ],
  package: Object.keys(outputs),
};
