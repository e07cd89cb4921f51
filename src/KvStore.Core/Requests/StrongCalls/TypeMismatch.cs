using KvStore.Core.Objects;

namespace KvStore.Core.StrongCalls;

/// <summary>The reply to a string operation on a key of another type. Nothing was changed.</summary>
/// <param name="Type">The key's type, which is never a string.</param>
/// <param name="Version">The version of a strong key; 0 for any other key.</param>
/// <param name="ExpiresAt">The expiry, in milliseconds since 1970 (UTC); 0 for never.</param>
internal sealed record TypeMismatch(ObjectType Type, ulong Version, long ExpiresAt);
