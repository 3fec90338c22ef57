// Credentials, in the form of JSON Web Tokens. Only Ann may read `user-ann`, and everybody all other channels.

export function tokenOf(name, expires) {
  return `head.${btoa(JSON.stringify({ sub: name, exp: expires && expires / 1000 }))}.signature`;
}

export function userOf(token) {
  const { sub, exp = Infinity } = token ? JSON.parse(atob(token.split('.')[1])) : {};
  return { name: sub, expires: exp * 1000 };
}

export function mayRead(user, channel) {
  return !channel.startsWith('user-') || channel === `user-${user.name}`;
}
