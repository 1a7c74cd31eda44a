// The messages of the Auth service: login, users, roles and permissions.
import type { Empty, MessageOf } from '../wire/message-type.js';
import { MessageType } from '../wire/message-type.js';
import { bool, bytes, enumerated, inner, list, text, uint } from '../wire/field.js';
import { header } from './header.js';

export const authenticateRequest = new MessageType('AuthenticateRequest', {
  name: text(1),
  password: text(2),
});
export type AuthenticateRequest = MessageOf<typeof authenticateRequest>;
export const authenticateResponse = new MessageType('AuthenticateResponse', {
  header,
  token: text(2),
});

export const authStatusRequest = new MessageType<Empty>('AuthStatusRequest', {});
export const authStatusResponse = new MessageType('AuthStatusResponse', {
  header,
  enabled: bool(2),
  authRevision: uint(3, 'authRevision'),
});
export type AuthStatusResponse = MessageOf<typeof authStatusResponse>;

export const authEnableRequest = new MessageType<Empty>('AuthEnableRequest', {});
export const authEnableResponse = new MessageType('AuthEnableResponse', { header });
export const authDisableRequest = new MessageType<Empty>('AuthDisableRequest', {});
export const authDisableResponse = new MessageType('AuthDisableResponse', { header });

export const userAddOptions = new MessageType('UserAddOptions', { noPassword: bool(1) });
export const userAddRequest = new MessageType('AuthUserAddRequest', {
  name: text(1),
  password: text(2),
  options: inner(3, () => userAddOptions),
  hashedPassword: text(4, 'hashedPassword'),
});
export const userAddResponse = new MessageType('AuthUserAddResponse', { header });

export const userGetRequest = new MessageType('AuthUserGetRequest', { name: text(1) });
export const userGetResponse = new MessageType('AuthUserGetResponse', {
  header,
  roles: list(text(2)),
});

export const userListRequest = new MessageType<Empty>('AuthUserListRequest', {});
export const userListResponse = new MessageType('AuthUserListResponse', {
  header,
  users: list(text(2)),
});

export const userDeleteRequest = new MessageType('AuthUserDeleteRequest', { name: text(1) });
export const userDeleteResponse = new MessageType('AuthUserDeleteResponse', { header });

export const userChangePasswordRequest = new MessageType('AuthUserChangePasswordRequest', {
  name: text(1),
  password: text(2),
  hashedPassword: text(3, 'hashedPassword'),
});
export const userChangePasswordResponse = new MessageType('AuthUserChangePasswordResponse', {
  header,
});

export const userGrantRoleRequest = new MessageType('AuthUserGrantRoleRequest', {
  user: text(1),
  role: text(2),
});
export const userGrantRoleResponse = new MessageType('AuthUserGrantRoleResponse', { header });

export const userRevokeRoleRequest = new MessageType('AuthUserRevokeRoleRequest', {
  name: text(1),
  role: text(2),
});
export const userRevokeRoleResponse = new MessageType('AuthUserRevokeRoleResponse', { header });

export const permission = new MessageType('Permission', {
  permType: enumerated(1, ['READ', 'WRITE', 'READWRITE'], 'permType'),
  key: bytes(2),
  rangeEnd: bytes(3),
});
/** `permType` is 0 for read, 1 for write and 2 for both. */
export type Permission = MessageOf<typeof permission>;

export const roleAddRequest = new MessageType('AuthRoleAddRequest', { name: text(1) });
export const roleAddResponse = new MessageType('AuthRoleAddResponse', { header });

export const roleGetRequest = new MessageType('AuthRoleGetRequest', { role: text(1) });
export const roleGetResponse = new MessageType('AuthRoleGetResponse', {
  header,
  perm: list(inner(2, () => permission)),
});

export const roleListRequest = new MessageType<Empty>('AuthRoleListRequest', {});
export const roleListResponse = new MessageType('AuthRoleListResponse', {
  header,
  roles: list(text(2)),
});

export const roleDeleteRequest = new MessageType('AuthRoleDeleteRequest', { role: text(1) });
export const roleDeleteResponse = new MessageType('AuthRoleDeleteResponse', { header });

export const roleGrantPermissionRequest = new MessageType('AuthRoleGrantPermissionRequest', {
  name: text(1),
  perm: inner(2, () => permission),
});
export const roleGrantPermissionResponse = new MessageType('AuthRoleGrantPermissionResponse', {
  header,
});

export const roleRevokePermissionRequest = new MessageType('AuthRoleRevokePermissionRequest', {
  role: text(1),
  key: bytes(2),
  rangeEnd: bytes(3),
});
export const roleRevokePermissionResponse = new MessageType('AuthRoleRevokePermissionResponse', {
  header,
});
