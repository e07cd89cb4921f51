using KvStore.Core.Objects;

namespace KvStore.Commands.Strings;

/// <summary>GET: the value.</summary>
internal sealed record Get : KeyCommand
{
    public override Access Access => Access.Reads;

    private protected override ObjectType? WorksOn => ObjectType.Bytes;

    private protected override Decision Decide(Held held, Circumstances at) => Decision.Only(Answer.Of(held));
}
