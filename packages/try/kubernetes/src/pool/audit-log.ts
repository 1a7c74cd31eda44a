// Reads a pooled API server's audit log, to find out which requests the last test run sent to the server.
import { truncateSync, writeFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';

import { testbedUser } from '../control-plane/api.js';

export type AuditedRequest = {
  readonly verb: string;
  /** The requested resource. Undefined for discovery and health checks. */
  readonly resource?: string | undefined;
  readonly name?: string | undefined;
  /** The path and the query. */
  readonly uri?: string;
};
type AuditLine = {
  readonly verb: string;
  readonly requestURI: string;
  readonly objectRef?: Pick<AuditedRequest, 'resource' | 'name'>;
};

const policy = {
  apiVersion: 'audit.k8s.io/v1',
  kind: 'Policy',
  // Log only the RequestReceived stage, so that entries are in arrival order.
  omitStages: ['ResponseStarted', 'ResponseComplete', 'Panic'],
  rules: [
    { level: 'None', users: ['system:apiserver', 'system:kube-aggregator', testbedUser] },
    { level: 'Metadata' },
  ],
};

export class AuditLog {
  readonly #policyFile: string;
  readonly #logFile: string;

  constructor(dir: string) {
    this.#policyFile = join(dir, 'audit-policy.json');
    this.#logFile = join(dir, 'audit.log');
  }

  /** Writes the policy file, and returns the flags that make a server write the log. */
  writeFlags(): Readonly<Record<string, string>> {
    writeFileSync(this.#policyFile, JSON.stringify(policy));
    writeFileSync(this.#logFile, '');
    return {
      'audit-policy-file': this.#policyFile,
      'audit-log-path': this.#logFile,
      // This limit, in megabytes, is so high that the log is never rotated.
      'audit-log-maxsize': '100000',
    };
  }

  clear(): void {
    truncateSync(this.#logFile);
  }

  /** Returns the requests since the last `clear`, in order. */
  async read(): Promise<readonly AuditedRequest[]> {
    // Skip the last line, which the server may still be writing.
    const lines = (await readFile(this.#logFile, 'utf8')).split('\n').slice(0, -1);
    return lines.map((line) => {
      const { verb, requestURI, objectRef } = JSON.parse(line) as AuditLine;
      return { verb, resource: objectRef?.resource, name: objectRef?.name, uri: requestURI };
    });
  }
}
