encryptionsalt: v1:X/pMo2m66mo=:v1:UgfvxIwYRM6k+AVN:i3tAuaHgMv07o5wuxoNhTjrFme5Ptw==
