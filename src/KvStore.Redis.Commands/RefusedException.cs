namespace KvStore.Redis.Commands;

/// <summary>
/// Aborts a command with an error and no changes. It never leaves this assembly: parsing and running convert it to a reply.
/// </summary>
internal sealed class RefusedException(Reply.Error error) : Exception(error.Text)
{
    public RefusedException(string text)
        : this(new Reply.Error("ERR", text))
    {
    }

    public Reply.Error Error => error;

    public static RefusedException Syntax() => new(CommandErrors.Syntax);
}
