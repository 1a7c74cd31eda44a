// Tests the URLs at which applications on the host reach a node's store.
import { expect, it } from 'vitest';
import { nodeUrls } from '../../../src/model/store-settings/store-urls.js';
import { singleMemberConfig, testPlan } from '../../support/plan.js';

it('lists http client URLs before https ones', () => {
  const { file, text } = singleMemberConfig();
  const listenUrls = 'https://0.0.0.0:2379,http://0.0.0.0:4001,http://0.0.0.0:4002';
  const central = { file, text: text.replace(/(listen-client-urls: ).*/, `$1${listenUrls}`) };
  const { address, ...node } = testPlan({ cloudConfigs: { central } }).nodes[0]!;

  expect(nodeUrls({ ...node, address }).client).toEqual([
    `http://${address}:4001`,
    `http://${address}:4002`,
    `https://${address}:2379`,
  ]);
});
