namespace KvStore.Commands.Keys;

/// <summary>DEL and UNLINK of one key. Answers whether there was one.</summary>
internal sealed record Delete : KeyCommand
{
    public override Access Access => Access.Updates;

    public override bool NeedsRoom => false;

    public override bool IsRepeatable => true;

    private protected override Decision Decide(Held held, Circumstances at) =>
        held.Exists ? new Decision(Change.Deletion, Answer.One) : Decision.Only(Answer.Zero);
}
