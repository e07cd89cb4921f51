using KvStore.Core.Objects;

namespace KvStore.Commands.Keys;

/// <summary>TYPE: of which kind the value is.</summary>
internal sealed record TypeOf : KeyCommand
{
    public override Access Access => Access.Reads;

    private protected override Decision Decide(Held held, Circumstances at) => Decision.Only(new Answer.Status(held.Exists ? held.Type.Name() : "none"));
}
