import { describe, expect, it } from 'vitest';
import { pruneStages } from '../src/dockerfile-stages.js';

const dockerfile = `# What it is.
ARG BASE=scratch

FROM \${BASE} AS common
COPY a /

FROM common AS first
COPY b /

FROM debian AS tools
RUN make

FROM common AS second
COPY --from=tools /x /x
`;

describe('pruning a Dockerfile to a target', () => {
  it('keeps the preamble and the stages that the target is based on', () => {
    const text = pruneStages(dockerfile, 'first');

    expect(text).toBe(
      '# What it is.\nARG BASE=scratch\n\nFROM ${BASE} AS common\nCOPY a /\n\nFROM common AS first\nCOPY b /\n\n',
    );
  });

  it('keeps stages referenced by `COPY --from`', () => {
    const text = pruneStages(dockerfile, 'second');

    expect(text).toContain('FROM debian AS tools');
    expect(text).not.toContain('AS first');
  });
});
