// Checks that the GitHub Actions workflows are valid according to GitHub's parser, and contain no
// inline logic. Also tests tools/publish.sh, which they call, with fakes for the programs that
// publish.
import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type * as Parser from '@actions/workflow-parser';
import { build } from 'rolldown';
import { describe, expect, it, onTestFinished } from 'vitest';

const top = join(import.meta.dirname, '..');
const folder = join(top, '.github/workflows');
const { version, scripts } = JSON.parse(readFileSync(join(top, 'package.json'), 'utf8')) as {
  readonly version: string;
  readonly scripts: Readonly<Record<string, string>>;
};

/** Bundles the parser before importing it, because it imports JSON in a way that Node 20 rejects. */
async function loadParser(): Promise<typeof Parser> {
  const options = { input: '@actions/workflow-parser', cwd: top, platform: 'browser' } as const;
  const { output } = await build({ ...options, write: false });
  return (await import(
    `data:text/javascript,${encodeURIComponent(output[0].code)}`
  )) as typeof Parser;
}

const { NoOperationTraceWriter, convertWorkflowTemplate, parseWorkflow } = await loadParser();

async function mistakesIn(content: string): Promise<readonly string[]> {
  const { context, value } = parseWorkflow({ name: 'it', content }, new NoOperationTraceWriter());
  if (value !== undefined) await convertWorkflowTemplate(context, value);
  return context.errors.getErrors().map(({ message }) => message);
}

it('the workflow parser reports an unknown key and an unknown job', async () => {
  const job = 'on: push\njobs:\n  a:\n    runs-on: x\n    steps: [{ run: x }]\n';

  expect(await mistakesIn(job)).toEqual([]);
  expect(await mistakesIn(`${job}    need: b\n`)).toEqual([expect.stringContaining("'need'")]);
  expect(await mistakesIn(`${job}    needs: b\n`)).toHaveLength(1);
});

describe.each(readdirSync(folder))('%s', (name) => {
  const text = readFileSync(join(folder, name), 'utf8');

  it('is valid', async () => {
    expect(await mistakesIn(text)).toEqual([]);
  });

  it('runs only simple commands that exist in the repository', () => {
    const commands = [...text.matchAll(/^ *(?:- )?run: (.*)$/gm)].map(
      ([, command = '']) => command,
    );
    const unknown = commands.filter((command) => {
      const words = command.split(' ');
      if (!words.every((word) => /^[\w./-]+$/.test(word))) return true;
      if (words[0] !== 'npm') return !words.some((word) => existsSync(join(top, word)));
      return words[1] !== 'ci' && scripts[words[2] ?? ''] === undefined;
    });

    expect(commands).not.toEqual([]);
    expect(unknown).toEqual([]);
  });
});

/**
 * Runs tools/publish.sh with fake programs. `calls` has one line for each program call. `view` is a
 * shell script that fakes `npm view`.
 */
function publish(
  part: string,
  { tag = `v${version}`, view = '' } = {},
): { readonly code: number; readonly calls: string; readonly said: string } {
  const place = mkdtempSync(join(tmpdir(), 'corral-publish-'));
  onTestFinished(() => rmSync(place, { recursive: true, force: true }));
  for (const program of ['docker', 'gh', 'npm', 'npx']) {
    const stub = `#!/bin/sh\nif [ "$1" = view ]; then\n${view}\nexit; fi\necho "$(basename "$0") $*"\n`;
    writeFileSync(join(place, program), stub, { mode: 0o755 });
  }
  const env = {
    PATH: `${place}:/usr/bin:/bin`,
    GITHUB_REF_NAME: tag,
    GITHUB_REPOSITORY: 'Some/Corral',
    GITHUB_ACTOR: 'a',
    GH_TOKEN: 't',
  };
  const ran = spawnSync(join(top, 'tools/publish.sh'), [part], { env, encoding: 'utf8' });
  return { code: ran.status ?? -1, calls: ran.stdout, said: ran.stderr };
}

const onNpm = (url: string, versions = '0.0.1'): string =>
  `if [ "$3" = versions ]; then echo '["${versions}"]'; else echo '${url}'; fi`;
const ours = 'git+https://github.com/some/corral.git';
const refusing = (code: string): string => `echo 'npm error code ${code}' >&2; exit 1`;
const release = readFileSync(join(folder, 'release.yml'), 'utf8');

/** Returns the YAML text of a job in release.yml. */
function jobOf(name: string): string {
  return new RegExp(`^  ${name}:\n(    .*\n)+`, 'm').exec(release)?.[0] ?? '';
}

it('the release workflow checks the npm package name before it publishes anything', () => {
  expect(jobOf('name')).toContain('run: tools/publish.sh name\n');
  for (const job of ['archives', 'image']) expect(jobOf(job)).toContain('needs: name\n');
});

it('the release workflow uses trusted publishing, with Node 24.15 or later for npm 11.5.1', () => {
  const [, major = '', minor = ''] = /node-version: (\d+)\.(\d+)/.exec(jobOf('package')) ?? [];

  expect(Number(major) * 1000 + Number(minor)).toBeGreaterThanOrEqual(24_015);
  expect(jobOf('package')).toContain('id-token: write');
  expect(release).not.toMatch(/secrets\.|NODE_AUTH_TOKEN|registry-url/);
});

describe('publish.sh', () => {
  it('creates the npm package without a git tag, under a prerelease version', () => {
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
    ['belongs to this repository', onNpm(ours), 0, /^$/],
    ['does not exist yet', refusing('E404'), 1, /publish\.sh first/],
    [
      'belongs to another repository',
      onNpm('git://github.com/other/corral.git'),
      1,
      /another project.*npm_name/,
    ],
    ['names no repository', onNpm(''), 1, /another project/],
    ['already has this version', onNpm(ours, version), 1, /version .* is already published/],
    ['cannot be looked up', refusing('E503'), 1, /E503/],
  ])('checks an npm package that %s', (_, view, code, said) => {
    expect(publish('name', { view })).toEqual({
      code,
      calls: '',
      said: expect.stringMatching(said) as string,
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
