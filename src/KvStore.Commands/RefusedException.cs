namespace KvStore.Commands;

/// <summary>Ends a command with an error, and nothing is changed. It never leaves this project: parsing and running turn it into their answer.</summary>
internal sealed class RefusedException(Answer.Error error) : Exception(error.Text)
{
    public RefusedException(string text)
        : this(new Answer.Error("ERR", text))
    {
    }

    public Answer.Error Error => error;

    public static RefusedException Syntax() => new(CommandErrors.Syntax);
}
