// Tests `corral run --kubernetes` with clients other than client-go, and with test suites that
// bypass Corral's API server.
import { spawnSync } from 'node:child_process';
import { cpSync, existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { reportNotTested } from '@corral/kit/testing';
import { describe, expect, it } from 'vitest';
import { runCorral, createTempDir, repoRoot } from '../../../support/kubernetes/run-corral.js';
import { findKubernetesOrReport } from '../../../support/kubernetes/find-binaries.js';

type WatchResult = { readonly messages: readonly string[] };

const hasKubernetes = findKubernetesOrReport({ hasControllers: false }) !== undefined;
const runArgs = ['run', '--kubernetes', '--central', '1'];
const mavenRepo = '/usr/share/maven-repo';

/**
 * Returns the command that runs the Java tests. If a dependency is missing, reports that and
 * returns an empty array.
 */
function buildMavenCommand(): readonly string[] {
  const plugins = ['resources', 'compiler', 'surefire'];
  const pluginDir = (name: string): string =>
    join(mavenRepo, `org/apache/maven/plugins/maven-${name}-plugin`);
  const isInstalled =
    [...plugins.map(pluginDir), join(mavenRepo, 'junit/junit')].every((path) => existsSync(path)) &&
    spawnSync('sh', ['-c', 'command -v mvn && command -v javac']).status === 0;
  if (!isInstalled) {
    reportNotTested(
      "Maven, a JDK, or Debian's JUnit and Maven plugins are not installed: an operator in Java is not tested",
    );
    return [];
  }
  const versionFlags = plugins.map((name) => {
    const installedVersions = readdirSync(pluginDir(name)).filter((version) =>
      /^[\d.]+$/.test(version),
    );
    return `-D${name}.version=${installedVersions.toSorted((a, b) => b.localeCompare(a, 'en', { numeric: true }))[0]}`;
  });
  // Do not fork, because Debian's Surefire waits ten seconds after a forked JVM finishes.
  const options = ['-q', '-o', `-Dmaven.repo.local=${mavenRepo}`, '-DforkCount=0', ...versionFlags];
  return ['env', 'MAVEN_OPTS=-XX:TieredStopAtLevel=1', 'mvn', ...options, 'test'];
}

describe.runIf(hasKubernetes)('corral run --kubernetes', () => {
  it('handles repeated headers and WebSocket watches as the real API server does', async () => {
    const dir = createTempDir();
    cpSync(join(repoRoot, 'e2e/corpus/kubernetes/java'), dir, { recursive: true });
    const maven = buildMavenCommand();
    const command = ['node', join(repoRoot, 'e2e/corpus/kubernetes/clients.js'), ...maven];

    const { code, stdout, stderr } = await runCorral(dir, [...runArgs, '--', ...command]);

    expect(code, stderr).toBe(0);
    const results = JSON.parse(stdout) as Record<'expired' | 'reallyExpired', WatchResult>;
    const closed = { code: 1000, protocol: 'x' };
    const hit = { hit: { request: expect.stringContaining('watch configmaps') as unknown } };
    expect(results, stderr).toMatchObject({
      user: { groups: ['a', 'b', 'system:authenticated'], extra: { scopes: ['x', 'y'] } },
      warnings: [expect.stringContaining('one'), expect.stringContaining('two')],
      timedOut: { ...closed, messages: [expect.stringContaining('"ADDED"')] },
      ended: { ...closed, messages: [] },
      reallyExpired: { ...closed, messages: [expect.stringContaining('"code":410')] },
      expired: closed,
      ...(maven.length > 0 && { operator: { code: 0, faults: [hit, hit] } }),
    });
    const maskMessages = ({ messages }: WatchResult): string =>
      messages.join().replace(/"message":".+?"/, '');
    expect(maskMessages(results.expired)).toBe(maskMessages(results.reallyExpired));
  });

  it('fails if --fault is set and the tests never contact the API server', async () => {
    const args = [...runArgs, '--fault', 'kill n1', '--', 'echo', 'passed'];

    const { code, stdout, stderr } = await runCorral(createTempDir(), args);

    expect([code, stdout]).toEqual([1, 'passed\n']);
    expect(stderr).toContain("no request reached Corral's API server");
    expect(stderr).toContain('DownloadBinaryAssets');
  });

  it('fails if --fault is set and a repeated run never contacts the API server', async () => {
    const cachingScript = `
      if (fs.existsSync('cached')) process.exit();
      fs.writeFileSync('cached', '');
      const { cluster } = JSON.parse(fs.readFileSync(process.env.KUBECONFIG)).clusters[0];
      const ca = atob(cluster['certificate-authority-data']);
      https.get(cluster.server + '/version', { ca }, () => process.exit());`;
    const args = [
      ...runArgs,
      '--repeat',
      '2',
      '--fault',
      'kill n1',
      '--',
      'node',
      '-e',
      cachingScript,
    ];

    const { code, stderr } = await runCorral(createTempDir(), args);

    expect(code, stderr).toBe(1);
    expect(stderr).toContain(
      "this run sent no requests to Corral's API server, although earlier runs did",
    );
  });
});
