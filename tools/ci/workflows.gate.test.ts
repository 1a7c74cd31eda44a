// Checks that the GitHub Actions workflows pass GitHub's own parser and contain no inline logic.
// Also tests their script tools/release/publish.sh, with fakes for docker, gh, npm and npx.
import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type * as Parser from '@actions/workflow-parser';
import { reportNotTested } from '@corral/kit/testing';
import { build } from 'rolldown';
import { describe, expect, it, onTestFinished } from 'vitest';
import { parse } from 'yaml';

const root = join(import.meta.dirname, '../..');
const workflowsDir = join(root, '.github/workflows');
const allowUserNamespaces = 'sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0';
const { version, scripts } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as {
  readonly version: string;
  readonly scripts: Readonly<Record<string, string>>;
};

/** Bundles the parser before importing it, because it imports JSON in a way that Node 20 rejects. */
async function loadParser(): Promise<typeof Parser> {
  const options = { input: '@actions/workflow-parser', cwd: root, platform: 'browser' } as const;
  const { output } = await build({ ...options, write: false });
  return (await import(
    `data:text/javascript,${encodeURIComponent(output[0].code)}`
  )) as typeof Parser;
}

const { NoOperationTraceWriter, convertWorkflowTemplate, parseWorkflow } = await loadParser();

async function validateWorkflow(content: string): Promise<readonly string[]> {
  const { context, value } = parseWorkflow({ name: 'it', content }, new NoOperationTraceWriter());
  if (value !== undefined) await convertWorkflowTemplate(context, value);
  return context.errors.getErrors().map(({ message }) => message);
}

it('the workflow parser reports an unknown key and an unknown job', async () => {
  const job = 'on: push\njobs:\n  a:\n    runs-on: x\n    steps: [{ run: x }]\n';

  expect(await validateWorkflow(job)).toEqual([]);
  expect(await validateWorkflow(`${job}    need: b\n`)).toEqual([
    expect.stringContaining("'need'"),
  ]);
  expect(await validateWorkflow(`${job}    needs: b\n`)).toHaveLength(1);
});

describe.each(readdirSync(workflowsDir))('the workflow %s', (name) => {
  const text = readFileSync(join(workflowsDir, name), 'utf8');

  it("passes GitHub's workflow parser", async () => {
    expect(await validateWorkflow(text)).toEqual([]);
  });

  it('runs only simple commands that exist in the repository', () => {
    const commands = [...text.matchAll(/^ *(?:- )?run: (.*)$/gm)].map(
      ([, command = '']) => command,
    );
    const invalidCommands = commands.filter((command) => {
      if (command === allowUserNamespaces) return false;
      const args = command.replaceAll(/\$\{\{ matrix\.\w+ \}\}/g, 'value').split(' ');
      if (!args.every((arg) => /^[\w./-]+$/.test(arg))) return true;
      if (args[0] !== 'npm') return !args.some((arg) => existsSync(join(root, arg)));
      return args[1] !== 'ci' && scripts[args[2] ?? ''] === undefined;
    });

    expect(commands).not.toEqual([]);
    expect(invalidCommands).toEqual([]);
  });
});

const actionlint = process.env['CORRAL_TEST_ACTIONLINT'];
if (actionlint === undefined)
  reportNotTested('the workflows are not checked with actionlint: set CORRAL_TEST_ACTIONLINT');

it.runIf(actionlint)('the workflows pass actionlint', () => {
  const files = readdirSync(workflowsDir).map((name) => join(workflowsDir, name));

  const result = spawnSync(actionlint ?? '', files, { cwd: root, encoding: 'utf8' });

  expect(result).toMatchObject({ status: 0, stdout: '' });
});

describe('the workflow in the CI guide', () => {
  const guide = readFileSync(join(root, 'docs/guides/run-in-ci.md'), 'utf8');
  const [, workflow = ''] = /```yaml\n(.*?)```/s.exec(guide) ?? [];

  it("passes GitHub's workflow parser", async () => {
    expect(workflow).toContain('corral check run');
    expect(await validateWorkflow(workflow)).toEqual([]);
  });

  it("turns off setup-node's cache, which fails if the project's package manager is not installed", () => {
    type Step = { readonly uses?: string; readonly with?: object };
    const { steps } = (parse(workflow) as { jobs: { check: { steps: Step[] } } }).jobs.check;

    const setup = steps.find(({ uses }) => uses?.startsWith('actions/setup-node@'));

    expect(setup?.with).toHaveProperty('package-manager-cache', false);
  });

  it.runIf(actionlint)('passes actionlint', () => {
    const result = spawnSync(actionlint ?? '', ['-'], { input: workflow, encoding: 'utf8' });

    expect(result).toMatchObject({ status: 0, stdout: '' });
  });
});

describe('the workflows that run .ci/run', () => {
  type Job = {
    readonly strategy: { readonly matrix: { shard?: string[]; include?: { runtime: string }[] } };
    readonly steps: readonly { readonly run?: string }[];
  };
  const readJob = (name: string): Job => {
    const text = readFileSync(join(workflowsDir, `${name}.yml`), 'utf8');
    return (parse(text) as { jobs: Record<string, Job> }).jobs[name]!;
  };
  const listCommands = ({ steps }: Job): readonly string[] => steps.flatMap(({ run }) => run ?? []);

  it.each([
    ['all', 'test'],
    ['nightly', 'nightly'],
  ])('run every shard of `.ci/run %s`, with user namespaces', (tier, workflow) => {
    const job = readJob(workflow);
    const { shard: shards = [] } = job.strategy.matrix;

    expect(shards).toEqual(shards.map((_, i) => `${i + 1}/${shards.length}`));
    expect(listCommands(job)).toEqual([
      allowUserNamespaces,
      `tools/ci/in-debian.sh .ci/run ${tier} --shard \${{ matrix.shard }}`,
    ]);
  });

  it('run the fault matrix on both runtimes, with user namespaces', () => {
    const job = readJob('matrix');
    const runtimes = job.strategy.matrix.include?.map(({ runtime }) => runtime);

    expect(new Set(runtimes)).toEqual(new Set(['process', 'docker']));
    expect(listCommands(job)).toEqual([
      allowUserNamespaces,
      expect.stringContaining('.ci/run matrix --runtime ${{ matrix.runtime }}'),
    ]);
  });
});

/**
 * Runs tools/release/publish.sh with fake programs. `calls` contains their command lines, one per line.
 * `view` is a shell script that fakes `npm view`.
 */
function publish(
  subcommand: string,
  { tag = `v${version}`, view = '' } = {},
): { readonly code: number; readonly calls: string; readonly stderr: string } {
  const binDir = mkdtempSync(join(tmpdir(), 'corral-publish-'));
  onTestFinished(() => rmSync(binDir, { recursive: true, force: true }));
  for (const program of ['docker', 'gh', 'npm', 'npx']) {
    const stub = `#!/bin/sh\nif [ "$1" = view ]; then\n${view}\nexit; fi\necho "$(basename "$0") $*"\n`;
    writeFileSync(join(binDir, program), stub, { mode: 0o755 });
  }
  const env = {
    PATH: `${binDir}:/usr/bin:/bin`,
    GITHUB_REF_NAME: tag,
    GITHUB_REPOSITORY: 'Some/Corral',
    GITHUB_ACTOR: 'a',
    GH_TOKEN: 't',
  };
  const result = spawnSync(join(root, 'tools/release/publish.sh'), [subcommand], {
    env,
    encoding: 'utf8',
  });
  return { code: result.status ?? -1, calls: result.stdout, stderr: result.stderr };
}

const npmViewScript = (url: string, versions = '0.0.1'): string =>
  `if [ "$3" = versions ]; then echo '["${versions}"]'; else echo '${url}'; fi`;
const repositoryUrl = 'git+https://github.com/some/corral.git';
const npmErrorScript = (code: string): string => `echo 'npm error code ${code}' >&2; exit 1`;
const releaseWorkflow = readFileSync(join(workflowsDir, 'release.yml'), 'utf8');

function getReleaseJob(name: string): string {
  return new RegExp(`^  ${name}:\n(    .*\n)+`, 'm').exec(releaseWorkflow)?.[0] ?? '';
}

/** A job that waits for `prerequisite` through other jobs counts as dependent. */
function listReleaseJobsIndependentOf(prerequisite: string): readonly string[] {
  const dependsOnPrerequisite = (job: string): boolean => {
    const [, needs = ''] = /^ {4}needs: (.*)$/m.exec(getReleaseJob(job)) ?? [];
    return (needs.match(/\w+/g) ?? []).some(
      (needed) => needed === prerequisite || dependsOnPrerequisite(needed),
    );
  };
  const [, jobs = ''] = releaseWorkflow.split('\njobs:\n');
  return (jobs.match(/(?<=^ {2})\w+(?=:$)/gm) ?? []).filter((job) => !dependsOnPrerequisite(job));
}

it('the release workflow checks the npm package name before it publishes anything', () => {
  expect(getReleaseJob('name')).toContain('run: tools/release/publish.sh name\n');
  expect(listReleaseJobsIndependentOf('name')).toEqual(['name', 'test', 'nightly']);
});

it.each(['test', 'nightly'])(
  'the release workflow runs the %s workflow before it publishes anything',
  (name) => {
    expect(getReleaseJob(name)).toContain(`uses: ./.github/workflows/${name}.yml\n`);
    expect(readFileSync(join(workflowsDir, `${name}.yml`), 'utf8')).toContain(
      '\n  workflow_call:\n',
    );
    expect(listReleaseJobsIndependentOf(name)).toEqual(['name', 'test', 'nightly']);
  },
);

it.each([
  ['test', 'pull_request'],
  ['nightly', 'schedule'],
  ['matrix', 'schedule'],
])('the %s workflow has the trigger %s', (name, trigger) => {
  expect(parse(readFileSync(join(workflowsDir, `${name}.yml`), 'utf8'))).toHaveProperty([
    'on',
    trigger,
  ]);
});

it('the release workflow does not wait for the macOS job', () => {
  const hasMacOsJob = (name: string): boolean =>
    /macos/i.test(readFileSync(join(workflowsDir, name), 'utf8'));

  expect(readdirSync(workflowsDir).filter(hasMacOsJob)).toEqual(['macos.yml']);
});

it('the release workflow uses npm trusted publishing instead of a token', () => {
  const [, major = '', minor = ''] =
    /node-version: (\d+)\.(\d+)/.exec(getReleaseJob('package')) ?? [];

  // Trusted publishing needs npm 11.5.1 or later, which Node 24.15 includes.
  expect(Number(major) * 1000 + Number(minor)).toBeGreaterThanOrEqual(24_015);
  expect(getReleaseJob('package')).toContain('id-token: write');
  expect(releaseWorkflow).not.toMatch(/secrets\.|NODE_AUTH_TOKEN|registry-url/);
});

describe('publish.sh', () => {
  it('publishes a first prerelease version without requiring a git tag', () => {
    expect(publish('first', { tag: '' })).toMatchObject({
      code: 0,
      calls: `npm pkg set name=corral-cluster repository.url=git+https://github.com/Some/Corral.git
npm pkg delete private
npm pkg set version=${version}-first
npm publish --tag first --access public
`,
    });
  });

  it('publishes nothing if the git tag does not match the package version', () => {
    expect(publish('package', { tag: 'v0.0.1' })).toMatchObject({ code: 1, calls: '' });
  });

  it.each([
    ['belongs to this repository', npmViewScript(repositoryUrl), 0, /^$/],
    ['does not exist yet', npmErrorScript('E404'), 1, /publish\.sh first/],
    [
      'belongs to another repository',
      npmViewScript('git://github.com/other/corral.git'),
      1,
      /another project.*npm_name/,
    ],
    ['names no repository', npmViewScript(''), 1, /another project/],
    [
      'already has this version',
      npmViewScript(repositoryUrl, version),
      1,
      /version .* is already published/,
    ],
    ['cannot be looked up', npmErrorScript('E503'), 1, /E503/],
  ])('checks whether it can publish to an npm package that %s', (_, view, code, stderrPattern) => {
    expect(publish('name', { view })).toEqual({
      code,
      calls: '',
      stderr: expect.stringMatching(stderrPattern) as string,
    });
  });

  it('sets the repository URL and publishes the package with provenance', () => {
    expect(publish('package')).toMatchObject({
      code: 0,
      calls: `npm pkg set name=corral-cluster repository.url=git+https://github.com/Some/Corral.git
npm pkg delete private
npm publish --provenance --access public
`,
    });
  });

  it('combines the per-architecture images into one multi-platform image', () => {
    const image = `ghcr.io/some/corral/cluster:${version}`;

    expect(publish('image').calls).toMatch(`docker push ${image}-`);
    expect(publish('images').calls).toMatch(`${image}-x86_64 ${image}-aarch64`);
  });
});
