// A vitest plug-in that brings the build up to date before every run, however the run was started. It builds
// only what the selected files need. In watch mode, it reruns them after a change to a program.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { text } from 'node:stream/consumers';
import type { Plugin } from 'vitest/config';
import type { TestSpecification } from 'vitest/node';

/** The groups of tools/build/outputs.js. Each contains the previous one. */
const outputGroups = ['modules', 'cluster', 'package'] as const;
export type OutputGroup = (typeof outputGroups)[number];

const root = join(import.meta.dirname, '../..');
const programInputPattern =
  /\/packages\/([^/]+\/){1,2}(src\/|plugins\/|package\.json$)|\/tools\/build\/([^/]+\.js$|bundled\/)/;

/**
 * `needs` has the outputs that the tests of each project need, if any. Every project must have the plug-in,
 * because vitest calls only those of the selected projects.
 */
export function buildBeforeTests(needs: ReadonlyMap<string, OutputGroup | undefined>): Plugin {
  const selected = new Map<string, OutputGroup | undefined>();
  const configured = new WeakSet<object>();
  const findNeed = ({ project, moduleId }: TestSpecification): OutputGroup | undefined => {
    const need = needs.get(project.name);
    return need === 'cluster' && mayStartPrograms(moduleId) ? 'package' : need;
  };
  return {
    name: 'build-before-tests',
    configureVitest({ vitest }) {
      if (configured.has(vitest.config)) return;
      configured.add(vitest.config);
      // The fixtures of corral/vitest would otherwise update the build themselves.
      process.env['CORRAL_BUILT_TREE'] = root;
      vitest.config.watchTriggerPatterns = [
        {
          pattern: programInputPattern,
          // If no test needs the build, vitest reruns those that import the file.
          testsToRun: () =>
            [...selected.values()].some(Boolean)
              ? [...selected.keys()].filter((file) => existsSync(file))
              : undefined,
        },
      ];
      // Only reporters are called before every kind of run. `--reporter` does not replace this one.
      vitest.config.reporters.push({
        async onTestRunStart(specs) {
          for (const spec of specs) selected.set(spec.moduleId, findNeed(spec));
          const needed = specs.map(({ moduleId }) => selected.get(moduleId));
          const group = outputGroups.findLast((name) => needed.includes(name));
          vitest.provide('buildFailure', group === undefined ? '' : await build(group));
        },
      });
    },
  };
}

/** Whether a test or its helpers may start a program that no cluster runs, such as the CLI or the dashboard. */
function mayStartPrograms(testFile: string): boolean {
  const files = new Set([testFile]);
  // A Set iterator also visits the entries that are added during the loop.
  for (const file of files) {
    const source = existsSync(file) ? readFileSync(file, 'utf8') : '';
    if (/child_process|findInstallation|\.page(Url|File)\b/.test(source)) return true;
    for (const [, path] of source.matchAll(/from '(\..*)\.js'/g))
      files.add(join(dirname(file), `${path}.ts`));
  }
  return false;
}

/** Returns the build's output if it fails. As everywhere in vitest, type errors stop no test. */
async function build(group: OutputGroup): Promise<string> {
  const args = [join(root, 'tools/build/build.js'), '--ignore-type-errors', group];
  const child = spawn(process.execPath, args, { stdio: ['ignore', 'ignore', 'pipe'] });
  child.stderr.pipe(process.stderr);
  const [output, [code, signal]] = await Promise.all([
    text(child.stderr),
    once(child, 'exit') as Promise<[number | null, string | null]>,
  ]);
  return code === 0 ? '' : `the build exited with ${code ?? signal}\n${output}`;
}
