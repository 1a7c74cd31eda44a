// Boots the single-node cloud-config from CoreOS's overview article, unmodified. The article's
// other two configs are tested in ../failover/article.test.ts.
import { readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'corral/vitest';
import { describe, expect } from 'vitest';
import { readArticleConfig } from '../../support/article.js';
import { canBoot } from '../../support/each-runtime.js';

const cloudConfigs = { central: readArticleConfig('core-01.yaml') };
const it = test.extend('spec', { runtime: 'process', central: 1, failover: 'quick', cloudConfigs });

// ../harness/containers.gate.test.ts covers the same config on the Docker runtime.
describe.runIf(canBoot('process'))("the article's core-01.yaml on the process runtime", () => {
  it('boots a node named core-01 and skips only the Docker units', async ({ cluster }) => {
    const [node] = (await cluster.status()).nodes;
    expect(node?.name).toBe('core-01');
    const nfsConfigPath = join(node?.root ?? '', 'etc/conf.d/nfs');
    expect(readFileSync(nfsConfigPath, 'utf8')).toBe('OPTS_RPC_MOUNTD=""\n');
    expect(statSync(nfsConfigPath).mode & 0o777).toBe(0o644);
    const skippedUnits = (node?.units ?? []).filter((unit) => unit.state === 'skipped');
    expect(skippedUnits.map((unit) => unit.name).sort()).toEqual([
      'docker-tcp.socket',
      'docker.service',
    ]);
    for (const unit of skippedUnits) expect(unit.reason).toMatch(/Docker/);
  });
});
