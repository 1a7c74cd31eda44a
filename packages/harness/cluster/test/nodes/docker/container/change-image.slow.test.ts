// Switches a node to another image and back, and checks that it keeps its files and runs the new image.
import { randomUUID } from 'node:crypto';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { DockerNode } from '../../../../src/nodes/docker/node.js';
import { createTar } from '../../../../src/nodes/docker/archive/tar.js';
import { startDockerRuntime } from '../../../support/docker-runtime.js';
import type { StartedDockerRuntime } from '../../../support/docker-runtime.js';
import { detectContainerSupport } from '../detect-containers.js';
import { useNodeImage } from '../../../../src/testing/containers.js';

const containers = await detectContainerSupport();
const name = `image-${process.pid}`;
// Corral takes any image in the repository corral/node for its own, so other tests could use one there.
const otherImage = `corral-test/change-image:${randomUUID().slice(0, 8)}`;

/**
 * Lists the node's files. It omits the files that each boot rewrites, and the timestamps of the
 * directories that contain them.
 */
const snapshotScript = `
  cd / && find home opt root srv var/lib/own -printf '%p %y %m %U:%G %n %l %Ts\\n' | sort
  find etc -printf '%p %y %m %U:%G %l\\n' | grep -v corral | sort
  find opt etc var/lib/own -type f ! -path '*corral*' ! -path etc/resolv.conf -exec sha256sum {} + | sort
  getcap -r /opt`;

/** Makes changes on the node that are hard to migrate, such as hard links, capabilities and deletions. */
const modifyScript = `
  set -e
  mkdir -p /opt/own/empty "/opt/own/with space" /var/lib/own /srv/link-target
  echo one >/opt/own/one; ln /opt/own/one "/opt/own/with space/same"; ln -s ../one /opt/own/empty/link
  echo long >"/opt/own/$(printf 'n%.0s' $(seq 200))"
  printf 'new\\nline' >"/opt/own/a
b"
  cp /bin/true /opt/own/able; setcap cap_setuid,cap_net_raw+ep /opt/own/able
  chown 1234:4321 /opt/own/one; chmod 4711 /opt/own/one; touch -d 2001-02-03 /opt/own/one /opt/own
  mkfifo /var/lib/own/pipe; head -c 30000000 /dev/urandom >/var/lib/own/large
  echo '192.0.2.1 own' >>/etc/hosts
  rm /etc/debian_version; rm -r /etc/skel; rm -r /etc/cron.daily; mkdir /etc/cron.daily; echo : >/etc/cron.daily/own
  rm -r /etc/security; ln -s /srv/link-target /etc/security
  printf '[Service]\\nExecStart=/bin/sleep infinity\\n[Install]\\nWantedBy=multi-user.target\\n' \\
    >/etc/systemd/system/own.service
  systemctl -q enable own.service`;

// Provide placeholders, because vitest runs the body of `describe` even if it is skipped.
const { engine, image } = containers ?? { engine: undefined!, image: '' };

describe.runIf(containers !== undefined)('changing the image of a node', () => {
  useNodeImage();

  let fixture: StartedDockerRuntime;
  let node: DockerNode;

  beforeAll(async () => {
    const container = await engine.docker.createContainer({ Image: image });
    const files = [
      { path: '/usr/lib/other', text: 'other' },
      { path: '/etc/other', text: 'other' },
    ];
    await container.putArchive(await createTar(files), { path: '/' });
    const [repo, tag] = otherImage.split(':');
    await container.commit({ repo, tag });
    await container.remove();
    const spec = { name, central: 1, workers: 0, cloudConfigs: {}, ignoreUnknown: false };
    fixture = await startDockerRuntime(engine, spec);
    node = fixture.runtime.create(fixture.plan.nodes[0]!);
    await node.start();
  });

  afterAll(async () => {
    await fixture[Symbol.asyncDispose]();
    await engine.docker.getImage(otherImage).remove();
  });

  const run = async (script: string): Promise<string> => {
    const { code, stdout, stderr } = await node.run(script);
    expect(stderr).toBe('');
    expect(code).toBe(0);
    return stdout;
  };

  it('keeps all files of the node when switching to another image and back', async () => {
    const [storeUrl] = node.clientUrls;
    await fetch(`${storeUrl}/v2/keys/kept`, {
      method: 'PUT',
      body: new URLSearchParams('value=1'),
    });
    await run(modifyScript);
    const before = await run(snapshotScript);

    await node.stop();
    await node.useImage(otherImage);
    await node.start();
    const onOtherImage = await run(snapshotScript);
    const imageFiles = await run('cat /usr/lib/other /etc/other');
    await run('rm /etc/other');
    await node.stop();
    await node.useImage(image);
    await node.start();

    expect(imageFiles).toBe('otherother');
    expect(onOtherImage.replace(/^.*etc\/other\b.*\n/gm, '')).toBe(before);
    expect(await run(snapshotScript)).toBe(before);
    expect(await run('! ls /usr/lib/other 2>/dev/null; systemctl is-active own')).toBe('active\n');
    const response = await fetch(`${storeUrl}/v2/keys/kept`);
    expect(await response.json()).toMatchObject({ node: { value: '1' } });
  });
});
