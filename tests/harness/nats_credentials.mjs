// What the tool nsc makes for a server that knows users by their keys: an operator, an account, and a user in it.
import { createHash, generateKeyPairSync, sign } from 'node:crypto';

const letters = 'ABCDEFGHIJKLMNOPQRSTUVWXYZ234567';

function base32(bytes) {
  const bits = [...bytes].map((byte) => byte.toString(2).padStart(8, '0')).join('');
  return bits
    .match(/.{1,5}/g)
    .map((five) => letters[Number.parseInt(five.padEnd(5, '0'), 2)])
    .join('');
}

/** CRC-16 with polynomial 0x1021, the lower byte first. */
function checksum(bytes) {
  let crc = 0;
  for (const byte of bytes) {
    crc ^= byte << 8;
    for (let i = 0; i < 8; i += 1) crc = ((crc << 1) ^ (crc & 0x8000 ? 0x1021 : 0)) & 0xffff;
  }
  return [crc & 0xff, crc >> 8];
}

const coded = (...bytes) => base32([...bytes, ...checksum(bytes)]);

/** A key pair whose names begin with `letter`: O of an operator, A of an account, U of a user. */
function keys(letter) {
  const kind = letters.indexOf(letter) << 3;
  const { privateKey, publicKey } = generateKeyPairSync('ed25519');
  const [secret, open] = [privateKey.export({ format: 'jwk' }).d, publicKey.export({ format: 'jwk' }).x].map((text) =>
    Buffer.from(text, 'base64url'),
  );
  const seed = letters.indexOf('S') << 3;
  return { privateKey, name: coded(kind, ...open), seed: coded(seed | (kind >> 5), (kind & 31) << 3, ...secret) };
}

function token(issuer, subject, nats) {
  const claims = { iat: Math.floor(Date.now() / 1000), iss: issuer.name, name: 'test', sub: subject.name, nats };
  claims.jti = base32(createHash('sha256').update(JSON.stringify(claims)).digest());
  const parts = [{ typ: 'JWT', alg: 'ed25519-nkey' }, claims];
  const text = parts.map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.');
  return `${text}.${sign(null, Buffer.from(text), issuer.privateKey).toString('base64url')}`;
}

const any = { subs: -1, data: -1, payload: -1 };
const limits = { ...any, imports: -1, exports: -1, wildcards: true, conn: -1, leaf: -1 };
const storage = { mem_storage: -1, disk_storage: -1, streams: -1, consumer: -1 };

/**
 * {settings, credentials}: lines of a server's configuration, and the text of a user's .creds file. `rotated` has the
 * same for a second user of the account, and its settings revoke the first one.
 */
export function natsCredentials() {
  const [operator, system, account, first, second] = ['O', 'A', 'A', 'U', 'U'].map(keys);
  const known = (who, more, revocations) =>
    token(operator, who, { limits: { ...limits, ...more }, revocations, type: 'account', version: 2 });
  const login = (user) => token(account, user, { pub: {}, sub: {}, ...any, type: 'user', version: 2 });
  const filesFor = (user, revoked) => ({
    settings: [
      `operator: ${token(operator, operator, { type: 'operator', version: 2 })}`,
      `system_account: ${system.name}`,
      'resolver: MEMORY',
      `resolver_preload: { ${system.name}: ${known(system)}, ${account.name}: ${known(account, storage, revoked)} }\n`,
    ].join('\n'),
    credentials: [
      `-----BEGIN NATS USER JWT-----\n${login(user)}\n------END NATS USER JWT------`,
      `-----BEGIN USER NKEY SEED-----\n${user.seed}\n------END USER NKEY SEED------\n`,
    ].join('\n\n'),
  });
  const inAnHour = Math.floor(Date.now() / 1000) + 3600;
  return { ...filesFor(first), rotated: filesFor(second, { [first.name]: inAnHour }) };
}
