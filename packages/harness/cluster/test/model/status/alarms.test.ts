// Tests the advice that is printed for an etcd alarm.
import { expect, it } from 'vitest';
import { alarmAdvice } from '../../../src/model/status/alarms.js';

it.each(['NOSPACE', 'CORRUPT'])(
  'explains how to clear a %s alarm when authentication is enabled',
  (alarm) => {
    const alarms = [{ alarm, memberId: 'a1', node: 'n1' }];

    expect(alarmAdvice({ name: 'default', alarms })).toContain('ETCDCTL_USER=root:PASSWORD');
  },
);
