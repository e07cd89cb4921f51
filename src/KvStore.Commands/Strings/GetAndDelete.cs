using KvStore.Core.Objects;

namespace KvStore.Commands.Strings;

/// <summary>GETDEL: deletes the value and answers it.</summary>
internal sealed record GetAndDelete : KeyCommand
{
    public override Access Access => Access.Updates;

    public override bool NeedsRoom => false;

    private protected override ObjectType? WorksOn => ObjectType.Bytes;

    private protected override Decision Decide(Held held, Circumstances at) => new(held.Exists ? Change.Deletion : null, Answer.Of(held));
}
