// Tests the auth API client against a fake member: the requests, the parsing of responses, and the
// credentials sent with every request.
import { describe, expect, it } from 'vitest';
import { createClient } from './support/clients.js';
import { fakeMember, sendJson, setResponse } from './support/fakes.js';
import type { FakeMember } from './support/fakes.js';

function startMemberWithResponse(status: number, body: unknown): Promise<FakeMember> {
  return fakeMember((response) => sendJson(response, status, body));
}

describe('AuthApi', () => {
  it('sends the requests that etcd expects', async () => {
    const member = await startMemberWithResponse(200, {});
    const { auth } = createClient([member.url]);
    const permissions = { read: ['/a*'], write: [] };

    await auth.enable();
    await auth.disable();
    await auth.setPassword('a/b', 'pw');
    await auth.grantRoles('bob', ['r']);
    await auth.revokeRoles('bob', ['r']);
    await auth.removeUser('bob');
    await auth.addRole('r');
    await auth.grant('r', permissions);
    await auth.revoke('r', permissions);
    await auth.removeRole('r');

    const noPermissions = '"permissions":{"kv":{"read":null,"write":null}}';
    expect(
      member.requests.map(({ method, path, body }) => `${method} ${path} ${body}`.trim()),
    ).toEqual([
      'PUT /v2/auth/enable',
      'DELETE /v2/auth/enable',
      'PUT /v2/auth/users/a%2Fb {"user":"a/b","password":"pw","roles":null}',
      'PUT /v2/auth/users/bob {"user":"bob","roles":null,"grant":["r"]}',
      'PUT /v2/auth/users/bob {"user":"bob","roles":null,"revoke":["r"]}',
      'DELETE /v2/auth/users/bob',
      `PUT /v2/auth/roles/r {"role":"r",${noPermissions}}`,
      `PUT /v2/auth/roles/r {"role":"r",${noPermissions},"grant":{"kv":{"read":["/a*"],"write":[]}}}`,
      `PUT /v2/auth/roles/r {"role":"r",${noPermissions},"revoke":{"kv":{"read":["/a*"],"write":[]}}}`,
      'DELETE /v2/auth/roles/r',
    ]);
  });

  it('parses users whose roles are objects, names or missing', async () => {
    const fullRole = { role: 'r', permissions: { kv: { read: ['/a'], write: null } } };
    const listMember = await startMemberWithResponse(200, {
      users: [{ user: 'bob', roles: [fullRole] }, { user: 'x' }],
    });
    const userMember = await startMemberWithResponse(200, { user: 'bob', roles: ['r', 's'] });
    const emptyMember = await startMemberWithResponse(200, { users: null });

    const users = await createClient([listMember.url]).auth.users();
    const bob = await createClient([userMember.url]).auth.user('bob');
    const noUsers = await createClient([emptyMember.url]).auth.users();

    expect(users).toEqual([
      { name: 'bob', roles: ['r'] },
      { name: 'x', roles: [] },
    ]);
    expect(bob).toEqual({ name: 'bob', roles: ['r', 's'] });
    expect(noUsers).toEqual([]);
  });

  it('parses roles and the auth status', async () => {
    const role = { role: 'r', permissions: { kv: { read: ['/a'], write: null } } };
    const rolesMember = await startMemberWithResponse(200, { roles: [role] });
    const enabledMember = await startMemberWithResponse(200, { enabled: true });

    const roles = await createClient([rolesMember.url]).auth.roles();
    const enabled = await createClient([enabledMember.url]).auth.isEnabled();

    expect(roles).toEqual([{ name: 'r', permissions: { read: ['/a'], write: [] } }]);
    expect(enabled).toBe(true);
  });

  it.each([
    [401, 'read', 'E_AUTH_REFUSED'],
    [409, 'write', 'E_AUTH_REFUSED'],
    [500, 'write', 'E_UNKNOWN_OUTCOME'],
  ])('maps status %d for a %s to %s', async (status, kind, code) => {
    const member = await startMemberWithResponse(status, { message: 'because' });
    const { auth } = createClient([member.url]);

    const request = kind === 'read' ? auth.users() : auth.addRole('r');

    await expect(request).rejects.toMatchObject({ code, details: { status, message: 'because' } });
  });
});

describe('credentials', () => {
  async function recordAuthHeaders(credentials: {
    username?: string;
    password?: string;
  }): Promise<(string | undefined)[]> {
    const headers: (string | undefined)[] = [];
    const member = await fakeMember((response) => {
      headers.push(response.req.headers.authorization);
      sendJson(response, 200, { ...setResponse, members: [] });
    });
    const etcd = createClient([member.url], credentials);
    await etcd.keys.set('/a', '1');
    await etcd.members.list();
    await etcd.watch('/a', { waitIndex: 7 }).next();
    return headers;
  }

  it('are sent with key, member and watch requests', async () => {
    const header = `Basic ${Buffer.from('bé:p:w').toString('base64')}`;

    const headers = await recordAuthHeaders({ username: 'bé', password: 'p:w' });

    expect(headers).toEqual([header, header, header]);
  });

  it.each([{}, { username: '' }, { password: 'alone' }])(
    'are not sent without a user name: %j',
    async (credentials) => {
      const headers = await recordAuthHeaders(credentials);

      expect(headers).toEqual([undefined, undefined, undefined]);
    },
  );
});
