export function chatChannel(user: string, chatId: string): string {
  return `chat/${user}/${chatId}`;
}
