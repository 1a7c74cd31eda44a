// Counters of the v3 API for /metrics.
import type { ResponseOp, Result, TxnResponse } from '@corral/mvcc';
import type { V3Command } from '../../../disk/request-codec.js';
import { commandType, decodeInt64List } from '../machine/commands.js';

export class V3Counters {
  puts = 0;
  deletions = 0;
  ranges = 0;
  /** The number of transactions with more than one operation. */
  transactions = 0;
  /** Events that were sent to watchers. */
  events = 0;
  leasesGranted = 0;
  leasesRenewed = 0;
  leasesRevoked = 0;
  leasesExpired = 0;

  /** Counts an applied command, including commands from clients of other members. */
  recordApplied({ type, bytes }: V3Command, result: Result<unknown, unknown>): void {
    if (!result.ok) return;
    switch (type) {
      case commandType.put:
        this.puts += 1;
        break;
      case commandType.deleteRange:
        this.deletions += 1;
        break;
      case commandType.txn:
        this.recordTxn(result.response as TxnResponse);
        break;
      case commandType.leaseGrant:
        this.leasesGranted += 1;
        break;
      case commandType.leaseRevoke:
        this.leasesRevoked += 1;
        break;
      case commandType.leaseRenew:
        for (const ttl of result.response as readonly number[])
          if (ttl > 0) this.leasesRenewed += 1;
        break;
      case commandType.leaseExpire: {
        const [, , ...ids] = decodeInt64List(bytes);
        this.leasesExpired += ids.length;
        break;
      }
    }
  }

  recordTxn({ responses }: Pick<TxnResponse, 'responses'>): void {
    if (responses.length > 1) this.transactions += 1;
    for (const operation of responses) this.#recordOperation(operation);
  }

  #recordOperation(operation: ResponseOp): void {
    const { responsePut, responseDeleteRange, responseRange, responseTxn } = operation;
    if (responsePut !== undefined) this.puts += 1;
    else if (responseDeleteRange !== undefined) this.deletions += 1;
    else if (responseRange !== undefined) this.ranges += 1;
    else for (const nested of responseTxn?.responses ?? []) this.#recordOperation(nested);
  }
}
