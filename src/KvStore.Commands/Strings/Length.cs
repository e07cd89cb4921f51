using KvStore.Core.Objects;

namespace KvStore.Commands.Strings;

/// <summary>STRLEN: how many bytes the value has.</summary>
internal sealed record Length : KeyCommand
{
    public override Access Access => Access.Reads;

    private protected override ObjectType? WorksOn => ObjectType.Bytes;

    private protected override Decision Decide(Held held, Circumstances at) => Decision.Only(new Answer.Integer(held.Bytes.Length));
}
