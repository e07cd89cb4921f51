namespace KvStore.Redis.Commands;

/// <summary>The result of running a command on a key's value.</summary>
/// <param name="Change">The change to apply, or null for none.</param>
/// <param name="Answer">The reply to send once the change is applied.</param>
internal readonly record struct Decision(Change? Change, Reply Answer)
{
    /// <summary>Returns a decision that replies without changing anything.</summary>
    public static Decision Only(Reply reply) => new(null, reply);
}
