// Boots the single-node cloud-config of CoreOS's overview article, unmodified. failover.test.ts
// boots the article's other two configs.
import { readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { articleFile } from '../../support/article.js';
import { World } from '../../support/world.js';

// containers.test.ts covers the same config on the Docker runtime.
describe("the article's core-01.yaml on the process runtime", () => {
  it('boots a node named core-01 and skips only the Docker units', async () => {
    const cloudConfigs = { central: articleFile('core-01.yaml') };

    await using world = await World.boot({ central: 1, workers: 0, cloudConfigs });

    const [node] = (await world.cluster.status()).nodes;
    expect(node?.name).toBe('core-01');
    const written = join(node?.root ?? '', 'etc/conf.d/nfs');
    expect(readFileSync(written, 'utf8')).toBe('OPTS_RPC_MOUNTD=""\n');
    expect(statSync(written).mode & 0o777).toBe(0o644);
    const skipped = (node?.units ?? []).filter((unit) => unit.state === 'skipped');
    expect(skipped.map((unit) => unit.name).sort()).toEqual([
      'docker-tcp.socket',
      'docker.service',
    ]);
    for (const unit of skipped) expect(unit.reason).toMatch(/Docker/);
  });
});
