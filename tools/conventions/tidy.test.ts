// Checks the repository conventions that a scan of the tracked files can verify. Rules that need
// types or a syntax tree are in .oxlintrc.json.
import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync, statSync } from 'node:fs';
import { dirname, join, normalize, relative } from 'node:path';
import { findPackages } from '@corral/kit';
import { checkNodeVersion, nodeVersionMin } from '@corral/kit/needed-node';
import { subset } from 'semver';
import { describe, expect, it } from 'vitest';
import { findCycles, toDirectoryGraph, toSubtreeGraph, buildImportGraph } from './import-cycles.js';

const root = join(import.meta.dirname, '../..');
const trackedFiles = execFileSync(
  'git',
  ['ls-files', '--cached', '--others', '--exclude-standard'],
  {
    cwd: root,
    encoding: 'utf8',
  },
)
  .split('\n')
  .filter((path) => path !== '' && existsSync(join(root, path)));
const packages = findPackages(root);
const sourceFiles = trackedFiles.filter((path) => /\.tsx?$/.test(path));
const productionFiles = sourceFiles.filter((path) => /^packages\/([^/]+\/){1,2}src\//.test(path));
const testFiles = sourceFiles.filter((path) => /\/test\/|^e2e\/|^tools\//.test(path));
/** Tests and helpers that share a process with other test files. Stories and the corpus have their own runs. */
const sharedWorkerFiles = testFiles.filter(
  (path) => !/\.isolated\.|\.story\.ts$|^examples\/|^e2e\/corpus\//.test(path),
);

function read(path: string): string {
  return readFileSync(join(root, path), 'utf8');
}

function readJson(path: string): Record<string, unknown> {
  return JSON.parse(read(path)) as Record<string, unknown>;
}

function readLines(path: string): string[] {
  return read(path).trimEnd().split('\n');
}

function grep(paths: readonly string[], pattern: RegExp): string[] {
  return paths.flatMap((path) =>
    readLines(path)
      .map((text, index) => `${path}:${index + 1}: ${text.trim()}`)
      .filter((line) => pattern.test(line.slice(line.indexOf(': ') + 2))),
  );
}

/** Unlike `grep`, matches across lines, and skips comments and the programs that tests keep in strings. */
function grepCode(paths: readonly string[], pattern: RegExp): string[] {
  const textPattern =
    /\\.|\/\/.*|\/\*\*[^]*?\*\/|(['"])(?:\\.|(?!\1)[^\\\n])*\1|`(?:\\[^]|[^\\`])*`/g;
  return paths.flatMap((path) => {
    const source = read(path);
    if (!pattern.test(source)) return [];
    // Keep one-word strings, such as the method name in a call of `vi.spyOn`.
    const code = source.replace(textPattern, (text) => (/^'\w+'$/.test(text) ? text : ''));
    const match = pattern.exec(code);
    return match === null ? [] : [`${path}: ${match[0]}`];
  });
}

describe('repository files', () => {
  it('every production file starts with a header comment', () => {
    const withoutHeader = productionFiles.filter((path) => !/^(\/\/|\/\*)/.test(read(path)));
    expect(withoutHeader).toEqual([]);
  });

  it('every production file is imported somewhere or is an entry point', () => {
    const imported = new Set<string>();
    for (const path of sourceFiles) {
      for (const match of read(path).matchAll(/(?:from|import\(|new URL\()\s*'(\.[^']+)\.js'/g)) {
        const file = normalize(join(dirname(path), match[1] ?? ''));
        imported.add(`${file}.ts`).add(`${file}.tsx`);
      }
    }
    for (const dir of packages.values()) {
      const manifest = read(`${dir}/package.json`);
      for (const [, path = ''] of manifest.matchAll(/"\.\/(src\/[^"]+)"/g)) {
        imported.add(`${dir}/${path}`);
      }
    }
    const entryPattern = /\/(main|index|public\/check)\.tsx?$|\.worker\.ts$|-main\.ts$/;
    expect(
      productionFiles.filter((path) => !imported.has(path) && !entryPattern.test(path)),
    ).toEqual([]);
  });

  describe('the supported Node versions', () => {
    const { node: range } = readJson('package.json')['engines'] as { readonly node: string };

    it('are the same in every package.json, the docs and the error messages', () => {
      for (const dir of packages.values())
        expect(readJson(`${dir}/package.json`)['engines'], dir).toEqual({ node: range });
      const phrase = `Node ${nodeVersionMin} or later`;
      for (const path of ['docs/guides/install.md', 'packages/cli/bin/corral'])
        expect(read(path), path).toContain(phrase);
      expect(checkNodeVersion('18.0.0')).toContain(phrase);
      expect(range).toBe(`>=${nodeVersionMin}`);
    });

    it('are accepted by every package that `npm ci` installs', () => {
      type LockEntry = { readonly engines?: { readonly node?: string }; readonly optional?: true };
      const entries = readJson('package-lock.json')['packages'] as Record<string, LockEntry>;
      // npm leaves out an optional package that rejects the Node version.
      const narrower = Object.entries(entries).filter(
        ([, { engines, optional }]) => optional !== true && !subset(range, engines?.node ?? '*'),
      );
      expect(narrower.map(([path, { engines }]) => `${path}: ${engines?.node}`)).toEqual([]);
    });
  });

  it('every built file that a tool imports has a source file', () => {
    const tools = trackedFiles.filter((path) => /^(tools\/\w+|bench)\/[^/]+\.js$/.test(path));
    const importedSources = tools.flatMap((path) =>
      [...read(path).matchAll(/packages\/([\w/-]+?)\/dist\/([\w/-]+)\.js'/g)].map(
        ([, name = '', file = '']) => `packages/${name}/src/${file}.ts`,
      ),
    );
    expect(importedSources.length).toBeGreaterThan(0);
    expect(importedSources.filter((path) => !trackedFiles.includes(path))).toEqual([]);
  });

  it('bins are executable, and JavaScript bins are only launcher stubs', () => {
    const bins = trackedFiles.filter((path) =>
      /^packages\/([^/]+\/){1,2}bin\/(?!package\.json)/.test(path),
    );
    expect(bins.length).toBeGreaterThan(0);
    for (const path of bins) {
      expect(statSync(join(root, path)).mode & 0o100, path).toBe(0o100);
      // Only JavaScript bins must be stubs. A shell wrapper has its own logic, to detect startup
      // conditions that Node cannot see.
      if (!path.endsWith('.js')) continue;
      const text = readLines(path).slice(1).join('\n');
      const isCommonJs = trackedFiles.includes(join(dirname(path), 'package.json'));
      expect(text, path).toMatch(
        isCommonJs
          ? /^(require|void import)\('(\.\.\/)+dist\/(programs\/[\w-]+\/start\.cjs|bin\/\w+\.js)'\);$/
          : /^import \{ requireNode \} from '@corral\/kit\/needed-node';\nrequireNode\(\);\nawait import\('.*'\);$/,
      );
    }
  });
});

describe('Markdown files', () => {
  const markdownFiles = trackedFiles.filter((path) => path.endsWith('.md'));

  it('link only to existing files and headings', () => {
    const deadLinks = markdownFiles.flatMap((markdownFile) =>
      [...read(markdownFile).matchAll(/\]\((?!https?:)([^)#\s]*)(?:#([^)\s]+))?\)/g)].flatMap(
        ([link, path = '', heading]) => {
          const target = path === '' ? markdownFile : normalize(join(dirname(markdownFile), path));
          const exists =
            existsSync(join(root, target)) &&
            (heading === undefined || listHeadingAnchors(read(target)).includes(heading));
          return exists ? [] : [`${markdownFile}: ${link.slice(1)}`];
        },
      ),
    );
    expect(deadLinks).toEqual([]);
  });

  it('document which etcd metrics a member lacks, and which metrics it adds', () => {
    const [, section = ''] = read('docs/components/store.md').split('## Metrics of a member');
    const documentedMetrics = [...section.matchAll(/`((?:etcd|process|corral)_[a-z_]+)`/g)].map(
      ([, name = '']) => name,
    );
    const differingMetrics = ['metric-names', 'metric-names-v3']
      .flatMap((file) => readLines(`packages/kv-raft/test/${file}.txt`))
      .filter((line) => /^(- |corral_)/.test(line))
      .map((line) => line.replace('- ', ''));
    // A documented name that ends in "_" is a prefix that covers several metrics.
    const matches = (name: string, pattern: string): boolean =>
      pattern.endsWith('_') ? name.startsWith(pattern) : name === pattern;
    expect(
      differingMetrics.filter(
        (name) => !documentedMetrics.some((pattern) => matches(name, pattern)),
      ),
    ).toEqual([]);
    expect(
      documentedMetrics.filter(
        (pattern) => !differingMetrics.some((name) => matches(name, pattern)),
      ),
    ).toEqual([]);
  });
});

/** Follows GitHub's rules for turning a heading into an anchor. */
function listHeadingAnchors(text: string): readonly string[] {
  return [...text.matchAll(/^#+ (.+)$/gm)].map(([, title = '']) =>
    title
      .toLowerCase()
      .replace(/[^\p{L}\p{N}\s_-]/gu, '')
      .replaceAll(' ', '-'),
  );
}

describe('the source code', () => {
  it('reports the same etcd version in the server, etcdctl and the CLI help', () => {
    const files = [
      'packages/kv-raft/src/config/version.ts',
      'packages/etcd/etcd-client/src/etcdctl3/cli/help.ts',
      'packages/cli/src/commands/help/help.ts',
    ];
    const versions = files.map((file) => /'(3\.\d+\.\d+)'/.exec(read(file))?.[1]);
    expect(new Set(versions).size).toBe(1);
    expect(versions[0]).toBeDefined();
  });

  it('has no focused, statically skipped or retried tests', () => {
    // These files test how Corral reports failed and retried tests.
    const exempt = [
      '/stories/failures.story.ts',
      '/stories/kept-clusters.story.ts',
      '/check/failed-tests.test.ts',
    ];
    const files = testFiles.filter((path) => !exempt.some((suffix) => path.endsWith(suffix)));
    expect(grep(files, /\b(it|test|describe)\.(only|skip|todo|fails)\b|retry: *[1-9]/)).toEqual([]);
  });

  it('keeps module mocks and process-wide changes in *.isolated test files', () => {
    const nonIsolatedTests = sharedWorkerFiles.filter((path) =>
      /^packages\/.*\.test\.ts$/.test(path),
    );
    const globalChangePattern = /\bvi\.(do)?mock\(|\bprocess\.(set\w*id|setgroups|chdir)\b/;
    expect(grep(nonIsolatedTests, globalChangePattern)).toEqual([]);
  });

  it('fakes global clocks and timers only in *.isolated test files', () => {
    const clock = '(systemClock|browserClock|realTimers|Date|performance|AbortSignal)';
    const globalName = '(set(Timeout|Interval|Immediate)|Date|performance|hrtime)';
    const fakes = [
      String.raw`\b(installFakeClock|useFakeTimers|setSystemTime|timers\.enable|[tT]imers\.install)\(`,
      String.raw`\b(spyOn|assign|defineProperty)\(\s*${clock},`,
      String.raw`\b(spyOn\(\s*\w+,|stubGlobal\()\s*'${globalName}'`,
      String.raw`\b(${clock}\.\w+|globalThis\.${globalName}) = `,
    ];
    const files = sharedWorkerFiles.filter((path) => !path.endsWith('/support/fake-clock.ts'));
    expect(grepCode(files, new RegExp(fakes.join('|')))).toEqual([]);
  });

  it('overrides fixtures only in *.isolated test files', () => {
    // An override changes the imported `test` for the worker's later files too. `extend` returns a copy.
    expect(grepCode(sharedWorkerFiles, /(?<!\.)\.(override|scoped)\(/)).toEqual([]);
  });

  it('has no suppressed checks or `any` types', () => {
    const forbiddenPattern = /@ts-(ignore|nocheck)|(es|ox)lint-disable|\bas any\b|: any\b/;
    const files = sourceFiles.filter((path) => path !== 'tools/conventions/tidy.test.ts');
    expect(grep(files, forbiddenPattern)).toEqual([]);
  });

  it("uses /proc only in kit's Linux implementation, in Linux-only code, or with a fallback", () => {
    const allowedPrefixes = [
      'kit/src/index.ts',
      'kit/src/system/linux-',
      'kit/src/system/procfs.ts',
      // These run only inside a node, or for process nodes.
      'cloudinit/',
      'coreos/flannel/',
      'coreos/units/',
      'harness/cluster/src/model/plan/compose-restart.ts',
      'harness/cluster/src/nodes/docker/archive/migration-plan.ts',
      'harness/cluster/src/nodes/docker/container/member-routes.ts',
      'harness/cluster/src/nodes/docker/disks/reset-scripts.ts',
      'harness/cluster/src/nodes/docker/exec/streaming-exec.ts',
      'harness/cluster/src/nodes/docker/links/connection-reset.ts',
      'harness/cluster/src/nodes/docker/links/detour.ts',
      'harness/cluster/src/nodes/process/links/relay-bypass.ts',
      'harness/cluster/src/nodes/process/sandbox/',
      'harness/cluster/src/nodes/process/store-observer.ts',
      'harness/cluster/src/nodes/process/unit-faults.ts',
      // This reads /proc only for a node with many units, which needs Linux.
      'harness/cluster/src/daemon/log-limiter.ts',
      // These run only with strace.
      'try/test-environment/src/foreign-servers/connect-tracer.ts',
      'try/test-environment/src/foreign-servers/untraced-processes.ts',
      // These also work without /proc.
      'cli/src/commands/try/default-jobs.ts',
      'coreos/fleet/src/fleetd/host-load.ts',
      'try/test-environment/src/protocols/etcd/shim/server-process.ts',
      'harness/cluster/src/nodes/docker/engine/reachability.ts',
      'harness/cluster/src/nodes/host/capacity.ts',
      'harness/cluster/src/nodes/host/host-networks.ts',
      'harness/cluster/src/nodes/machine/preload/node-disk.ts',
      'kit/src/files/mount-table.ts',
      'kit/src/machine/identity.ts',
      'kit/src/machine/metrics.ts',
      'kit/src/machine/raw-args.ts',
      'try/kubernetes/src/envtest/advertise-address.ts',
      'kv-raft/src/api/v2/admin/status-routes.ts',
      'kv-raft/src/disk/liveness-marker.ts',
      'kv-raft/src/etcd-data/file-locks.ts',
    ];
    const files = productionFiles.filter(
      (path) => !allowedPrefixes.some((prefix) => path.startsWith(`packages/${prefix}`)),
    );
    const usePattern = /^(?!\/\/|\/?\*).*(\/proc[/'"`]|\b(listPids|readProcFile|readProcStat)\b)/;
    expect(grep(files, usePattern)).toEqual([]);
  });

  it('deletes recursively only where it has proof that Corral created the target', () => {
    // Before you add a delete here, read "What Corral deletes" in docs/reference/cli.md.
    const deleteCounts = {
      // The target comes from mkdtemp or an exclusive mkdir in the same command.
      'cli/src/commands/check/external-target.ts': 1,
      'cli/src/commands/up/dev-code.ts': 1,
      'try/test-environment/src/foreign-servers/connect-tracer.ts': 1,
      'harness/cluster/src/client/dev/type-check.ts': 1,
      'harness/cluster/src/client/export/data.ts': 1,
      'harness/cluster/src/client/rollouts.ts': 2,
      'harness/cluster/src/daemon/upgrade/upgrade-manager.ts': 1,
      'harness/cluster/src/model/state/temp-dir.ts': 1,
      'coreos/fleet/src/fleetctl/connection/tunnel.ts': 1,
      'harness/images/src/programs.ts': 1,
      'harness/images/src/node-download.ts': 1,
      'harness/images/src/root-image.ts': 2,
      'kit/src/build/unpack-library.ts': 1,
      'kit/src/system/portable-unix-sockets.ts': 1,
      'kv-raft/src/etcd-data/import-data.ts': 1,
      'kv-raft/src/etcd-data/restore.ts': 1,
      'kv-raft/src/testing/index.ts': 1,
      'testing/mutants/src/live/sandbox.ts': 1,
      'testing/mutants/src/survivors/run-mutation-tests.ts': 1,
      'testing/mutants/src/trial/run-mutant.ts': 1,
      'try/fault-search/src/search.ts': 1,
      // The target is recognized by a marker or by its content.
      'harness/cluster/src/client/garbage-collection.ts': 2,
      'harness/cluster/src/model/state/cluster-state.ts': 5,
      'kv-raft/src/disk/unfinished-member.ts': 1,
      // The target is inside the directory of a cluster, a node or a member, or in a container.
      'try/test-environment/src/temporary-cluster/output-variables.ts': 1,
      'harness/cluster/src/client/export/member-dirs.ts': 2,
      'harness/cluster/src/model/installation/launcher-main.ts': 1,
      'harness/cluster/src/nodes/docker/container/change-image.ts': 1,
      'harness/cluster/src/nodes/docker/layer-program/store-directory.ts': 1,
      'harness/cluster/src/nodes/docker/runtime.ts': 1,
      'harness/cluster/src/nodes/machine/preload/undo-log.ts': 1,
      'harness/cluster/src/nodes/process/configure.ts': 1,
      'harness/cluster/src/nodes/process/runtime.ts': 1,
      'harness/cluster/src/nodes/process/sandbox/shim-rejections.ts': 2,
      'try/kubernetes/src/pool/pooled-server.ts': 1,
      'kv-raft/src/disk/disk-fs.ts': 1,
      'coreos/units/src/options/service-directories.ts': 1,
      // The caller has the proof.
      'kit/src/files/remove-tree.ts': 1,
      'kit/src/files/temporary.ts': 1,
    };
    const deletePattern =
      /\brm(Sync)?\([^;]*?\brecursive\b|(?<!function )\bremove(Tree|TempDir)\(|\brm(', '| )-[a-z]*r|\brmtree\(|\bRemoveAll\(/g;
    const counts = trackedFiles
      .filter((path) => /^packages\/([^/]+\/){1,2}(src|plugins)\//.test(path))
      .map((path) => [path.slice('packages/'.length), read(path).match(deletePattern)?.length])
      .filter(([, count]) => count !== undefined);
    expect(Object.fromEntries(counts)).toEqual(deleteCounts);
  });

  it('uses neither `export *` nor enums', () => {
    expect(grep(sourceFiles, /^export \*|^(export )?(declare )?(const )?enum /)).toEqual([]);
  });

  it('says that a README needs a clone if it imports a private package', () => {
    const readmes = trackedFiles.filter((path) => /^(packages|docs)\/.*\.md$/.test(path));
    const lacksNote = (text: string): boolean =>
      text.includes("from '@corral/") && !text.includes('needs [a clone]');
    expect(readmes.filter((path) => lacksNote(read(path)))).toEqual([]);
  });

  it('never spreads an inline object or array literal', () => {
    const files = trackedFiles.filter(
      (path) => /\.[jt]sx?$/.test(path) && path !== 'tools/conventions/tidy.test.ts',
    );
    expect(grep(files, /\.\.\.(\{|\[[^[\]]*\][,)\]])/)).toEqual([]);
  });

  it('imports other packages by name, never by relative path', () => {
    expect(grep(sourceFiles, /from '(\.\.\/)+([a-z\d-]+\/)+src\//)).toEqual([]);
  });

  it('has no import cycles between files, directories or subtrees', () => {
    const files = sourceFiles.filter((path) => /^(packages\/([^/]+\/){1,2}src|e2e)\//.test(path));
    const graph = buildImportGraph(files, read);
    expect(findCycles(graph)).toEqual([]);
    expect(findCycles(toDirectoryGraph(graph))).toEqual([]);
    expect(findCycles(toSubtreeGraph(graph))).toEqual([]);

    const texts: Readonly<Record<string, string>> = {
      'src/a.ts': "import type { B } from './b.js';\n",
      'src/b.ts': "export const c = import('./c/c.js');\n",
      'src/c/c.ts': "export { a } from '../a.js';\n",
    };
    const imports = buildImportGraph(Object.keys(texts), (path) => texts[path] ?? '');
    expect(findCycles(imports)).toEqual(['src/a.ts -> src/b.ts -> src/c/c.ts -> src/a.ts']);
    expect(findCycles(toDirectoryGraph(imports))).toEqual(['src -> src/c -> src']);
  });

  it('counts the imports of a subdirectory toward a cycle between subtrees', () => {
    const imports = new Map([
      ['src/a/a.ts', new Set(['src/b/c/c.ts'])],
      ['src/b/b.ts', new Set(['src/a/a.ts', 'src/b/c/c.ts'])],
    ]);
    expect(findCycles(toDirectoryGraph(imports))).toEqual([]);
    expect(findCycles(toSubtreeGraph(imports))).toEqual(['src/a -> src/b -> src/a']);
  });

  it('has no import from a lower to a higher layer of the cluster package', () => {
    const layers = ['client', 'daemon', 'nodes', 'model'];
    const layerIndex = (path: string): number =>
      layers.indexOf(/^packages\/harness\/cluster\/src\/(\w+)\//.exec(path)?.[1] ?? '');
    const files = productionFiles.filter((path) => layerIndex(path) >= 0);
    const upwardImports = [...buildImportGraph(files, read)].flatMap(([file, targets]) =>
      [...targets]
        .filter((target) => layerIndex(target) < layerIndex(file))
        .map((target) => `${file} -> ${target}`),
    );
    expect(files.length).toBeGreaterThan(0);
    expect(upwardImports).toEqual([]);
  });

  it('mentions only existing TypeScript files in comments and Markdown', () => {
    const markdownFiles = trackedFiles.filter((path) => path.endsWith('.md'));
    const isComment = /^\s*(\/\/|\/?\*)|\s\/\/ /;
    const missingFiles = [...productionFiles, ...markdownFiles].flatMap((path) =>
      readLines(path)
        .filter((line) => path.endsWith('.md') || isComment.test(line))
        .flatMap((line) => line.match(/(?<![\w./*-])\w[\w./-]*\.tsx?\b/g) ?? [])
        // Skip bare file names in Markdown, because they may name files that the reader creates.
        .filter((name) => name.includes('/') || !path.endsWith('.md'))
        .filter((name) => !trackedFiles.some((file) => file === name || file.endsWith(`/${name}`)))
        .map((name) => `${path}: ${name}`),
    );
    expect(missingFiles).toEqual([]);
  });

  it('contains no paths from the development machine', () => {
    const files = trackedFiles.filter((path) => path !== 'package-lock.json');
    expect(grep(files, /(^|[^\w.])\/work\/|\.\.\/shared\//)).toEqual([]);
  });

  it('has no registry URLs in the lock file', () => {
    expect(read('package-lock.json')).not.toContain('"resolved": "http');
  });
});

const testSource = testFiles.map(read).join('\n');

describe.each([...packages])('package %s', (name, packageDir) => {
  it('has the standard files and directories', () => {
    for (const entry of ['package.json', 'README.md', 'tsconfig.json', 'src', 'test']) {
      expect(existsSync(join(root, packageDir, entry)), entry).toBe(true);
    }
  });

  it('has a README with an example and a link to the docs', () => {
    const text = read(`${packageDir}/README.md`);
    expect(text.startsWith(`# @corral/${name}\n`) || text.startsWith(`# ${name}\n`)).toBe(true);
    expect(text).toContain('```');
    expect(text).toMatch(/\]\((\.\.\/)+docs\/[a-z]+\/[a-z-]+\.md/);
  });

  it('references exactly its Corral dependencies in tsconfig.build.json', () => {
    const manifest = readJson(`${packageDir}/package.json`) as {
      dependencies: Record<string, string>;
    };
    const expectedReferences = Object.keys(manifest.dependencies)
      .filter((dependency) => dependency.startsWith('@corral/'))
      .map((dependency) => packages.get(dependency.slice('@corral/'.length)) ?? dependency)
      .map((dir) => join(relative(packageDir, dir), 'tsconfig.build.json'));
    const build = readJson(`${packageDir}/tsconfig.build.json`) as {
      references: { path: string }[];
    };
    expect(build.references.map((reference) => reference.path).sort()).toEqual(
      expectedReferences.sort(),
    );
  });

  it('has a test for each of its error codes', () => {
    const files = productionFiles.filter((path) => path.startsWith(`${packageDir}/src/`));
    const codes = new Set(files.flatMap((path) => read(path).match(/'E_[A-Z0-9_]+'/g) ?? []));
    const missing = [...codes].filter((code) => !testSource.includes(code.slice(1, -1)));
    expect(missing).toEqual([]);
  });
});
